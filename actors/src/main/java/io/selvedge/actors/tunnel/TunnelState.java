// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.tunnel;

import io.selvedge.actors.command.ReportOrigin;
import io.selvedge.actors.command.TunnelReport;
import io.selvedge.model.HybridTimestamp;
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
     * Returns the tunnel stage to journal for a report, which is normally the reported stage. The
     * exception is a restarted node that finds no working path. It reports the tunnel as planned,
     * because it does not know the earlier state. If the tunnel had worked before, this method
     * returns {@code LOST} instead.
     */
    Stage effectiveStage(TunnelReport report) {
        var last = ends.get(report.account().reporter());
        boolean wasActive = last != null && !INACTIVE_STAGES.contains(last.stage());
        return wasActive && report.stage() == Stage.PLANNED && report.account().cause().wasFound()
                ? Stage.LOST
                : report.stage();
    }

    /**
     * Corrects the timestamp of a report that is dated earlier than the same node's previous
     * report, by using the report's arrival time instead. A node's timestamps can go backwards if
     * it loses its disk, which stores the state of its logical clock.
     */
    ReportOrigin withCorrectedTime(ReportOrigin origin) {
        var last = ends.get(origin.reporter());
        if (last == null || last.account().hlc().compareTo(origin.hlc()) <= 0) {
            return origin;
        }
        var received = new HybridTimestamp(Math.max(0, origin.receivedAt().toEpochMilli()), 0);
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
