// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import io.selvedge.lab.LabException;
import io.selvedge.lab.PingReport;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The demo step that unblocks the direct paths between edge nodes while pings are running, and verifies that traffic moves from the relay to direct tunnels without loss.
 */
record TakeOver() implements DemoStep {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @Override
    public String name() {
        return "traffic moves to direct tunnels without packet loss";
    }

    @Override
    public String run(DemoStage stage) {
        var pingers = stage.ping(Flow.of(stage.lab(), stage.pairs().allowed()));
        Await.pass(Duration.ofSeconds(1));
        long healed = System.nanoTime();
        stage.lab().healAll();
        boolean direct = Await.until(PATIENCE, () -> Paths.notDirect(stage).isEmpty());
        double seconds = (System.nanoTime() - healed) / 1e9;
        Await.pass(Duration.ofSeconds(2));
        var wrong = Paths.notDirect(stage);
        var reports = stage.allPassed(pingers);
        if (!direct || !wrong.isEmpty()) {
            throw new LabException("some tunnels are still not direct after %.0f s: %s".formatted(seconds, wrong));
        }
        stillRelayed(stage, reports);
        stage.progress().show(stage.lab().snapshot().table());
        return ("%d direct tunnels in use %.1f s after unblocking; %d pings, none lost," + " longest gap %d ms")
                .formatted(
                        stage.pairs().direct().size(),
                        seconds,
                        DemoStage.total(reports),
                        DemoStage.longestGap(reports));
    }

    /**
     * Verifies that the reply TTL changed on every flow that should now be direct. This confirms the path change independently of the status that the nodes report.
     */
    private static void stillRelayed(DemoStage stage, List<PingReport> reports) {
        Set<String> direct = new HashSet<>();
        Flow.of(stage.lab(), stage.pairs().direct()).forEach(flow -> direct.add(flow.name()));
        var same =
                reports.stream()
                        .filter(report ->
                                direct.contains(report.flow()) && report.ttlChanges().isEmpty())
                        .map(PingReport::flow)
                        .toList();
        if (!same.isEmpty()) {
            throw new LabException(
                    "these flows are reported as direct, but their TTL never" + " changed, so they may still use the relay: " + same);
        }
    }
}
