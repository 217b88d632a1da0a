// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.PingReport;
import io.selvedge.lab.Pinger;
import io.selvedge.lab.Progress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state shared by the demo steps: the lab, its node pairs, and the totals of all pings that were expected to succeed.
 */
final class DemoStage {
    private final Progress progress;
    private final List<Pinger> pinging = new ArrayList<>();
    private @Nullable Lab lab;
    private NearestFirst.@Nullable Shown service;
    private long sent;
    private long lost;

    DemoStage(Progress progress) {
        this.progress = progress;
    }

    Progress progress() {
        return progress;
    }

    void enter(Lab lab) {
        this.lab = lab;
    }

    boolean hasLab() {
        return lab != null;
    }

    Lab lab() {
        if (lab == null) {
            throw new LabException("the lab is not running");
        }
        return lab;
    }

    void serve(NearestFirst.Shown shown) {
        service = shown;
    }

    /**
     * Returns the demo's ClusterIP Service, or null if no step has created it.
     */
    NearestFirst.@Nullable Shown service() {
        return service;
    }

    NodePairs pairs() {
        return new NodePairs(lab().topology(), lab().fabric());
    }

    List<Pinger> ping(List<Flow> flows) {
        var pingers = flows.stream().map(Flow::start).toList();
        pinging.addAll(pingers);
        return pingers;
    }

    /**
     * Kills any ping processes that a failed step left running.
     */
    void endPings() {
        pinging.forEach(Pinger::close);
        pinging.clear();
    }

    /**
     * Stops the pingers, adds their results to the totals and returns their reports.
     * @throws LabException if a flow lost a ping or sent none; the message lists those flows
     */
    List<PingReport> allPassed(List<Pinger> pingers) {
        var reports = Pinger.stop(pingers);
        reports.forEach(report -> count(report.sent(), report.lost()));
        var bad = reports.stream().filter(one -> one.lost() > 0 || one.sent() == 0).toList();
        if (!bad.isEmpty()) {
            throw new LabException(
                    "pings were lost:\n    "
                            + String.join(
                                    "\n    ", bad.stream().map(PingReport::toString).toList()));
        }
        return reports;
    }

    void count(long moreSent, long moreLost) {
        sent += moreSent;
        lost += moreLost;
    }

    static int total(List<PingReport> reports) {
        return reports.stream().mapToInt(PingReport::sent).sum();
    }

    static long longestGap(List<PingReport> reports) {
        return reports.stream().mapToLong(PingReport::longestGapMillis).max().orElse(0);
    }

    long sent() {
        return sent;
    }

    long lost() {
        return lost;
    }
}
