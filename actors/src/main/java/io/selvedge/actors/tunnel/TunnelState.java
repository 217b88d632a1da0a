// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.tunnel;

import io.selvedge.actors.command.ReportOrigin;
import io.selvedge.actors.command.TunnelReport;
import io.selvedge.model.Hlc;
import io.selvedge.model.Report.Stage;
import io.selvedge.model.Subject;
import java.util.Set;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * The immutable state of a Tunnel entity.
 *
 * @param ends the last report from each of the tunnel's nodes; a node that has never reported has
 *     no entry
 */
public record TunnelState(PSortedMap<Subject, TunnelReport> ends) {
    static final TunnelState EMPTY = new TunnelState(TreePMap.empty());
    private static final Set<Stage> INACTIVE_STAGES =
            Set.of(Stage.PLANNED, Stage.REFUSED, Stage.REMOVED);

    /**
     * Returns whether a report is a duplicate. A node's reports arrive in order, so any report that
     * is not newer than the last one has already been handled.
     */
    boolean isDuplicate(ReportOrigin origin) {
        var last = ends.get(origin.reporter());
        return last != null && origin.report().compareTo(last.account().report()) <= 0;
    }

    /** Returns whether a node has reported the tunnel and has not removed it since. */
    boolean isPlannedBy(Subject end) {
        var last = ends.get(end);
        return last != null && last.stage() != Stage.REMOVED;
    }

    /**
     * Returns the stage to journal for a report. A restarted node that finds no working path
     * reports the tunnel as planned, because it does not know the earlier state. If the tunnel had
     * worked before, it is journaled as lost.
     */
    Stage effectiveStage(TunnelReport report) {
        var last = ends.get(report.account().reporter());
        boolean wasActive = last != null && !INACTIVE_STAGES.contains(last.stage());
        return wasActive && report.stage() == Stage.PLANNED && report.account().cause().wasFound()
                ? Stage.LOST
                : report.stage();
    }

    /**
     * Replaces a report's logical time with its arrival time if it is earlier than the node's
     * previous report. This happens if a node loses its disk, and with it the state of its logical
     * clock.
     */
    ReportOrigin withCorrectedTime(ReportOrigin origin) {
        var last = ends.get(origin.reporter());
        if (last == null || last.account().hlc().compareTo(origin.hlc()) <= 0) {
            return origin;
        }
        var received = new Hlc(Math.max(0, origin.receivedAt().toEpochMilli()), 0);
        return new ReportOrigin(
                origin.reporter(),
                origin.report(),
                origin.way(),
                origin.cause(),
                origin.at(),
                received,
                origin.receivedAt());
    }

    TunnelState with(TunnelReport report) {
        return new TunnelState(ends.plus(report.account().reporter(), report));
    }
}
