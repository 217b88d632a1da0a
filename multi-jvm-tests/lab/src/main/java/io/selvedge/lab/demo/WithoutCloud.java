// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import io.selvedge.lab.Cut;
import io.selvedge.lab.LabException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The demo step that disconnects the cloud and makes the manifests unavailable. It verifies that edge nodes keep communicating and that their tunnels do not change.
 */
record WithoutCloud(Duration cut) implements DemoStep {
    @Override
    public String name() {
        return "edges keep communicating during a cloud outage";
    }

    @Override
    public String run(DemoStage stage) {
        var lab = stage.lab();
        var between = stage.pairs().direct();
        var watch = new TunnelWatch(lab, between);
        var pingers = stage.ping(Flow.of(lab, between));
        lab.loseIntent();
        stage.pairs().cloudSites().forEach(site -> lab.cut(Cut.of(site, null)));
        long end = System.nanoTime() + cut.toNanos();
        while (System.nanoTime() < end) {
            Await.pass(Duration.ofMillis(500));
            watch.look();
        }
        var cloudAnswers = cloudAnswers(stage);
        watch.look();
        var reports = stage.allPassed(pingers);
        if (!cloudAnswers.isEmpty()) {
            throw new LabException("the cloud was not disconnected; it is still reachable from " + cloudAnswers);
        }
        watch.check();
        return ("%d s without the cloud and the manifests: %d pings between edges, none" + " lost; no IPsec SA was renegotiated; %s; JVM memory: %s")
                .formatted(
                        cut.toSeconds(), DemoStage.total(reports), watch.summary(), memory(stage));
    }

    private static List<String> cloudAnswers(DemoStage stage) {
        var lab = stage.lab();
        var cloud = lab.podAddress(Flow.firstPod(lab, stage.pairs().cloudNodes().getFirst()));
        return stage.pairs().edges().stream()
                .filter(edge -> {
                    var pod = lab.netns(Flow.firstPod(lab, edge));
                    return pod.run("ping", "-n", "-c", "1", "-W", "0.5", cloud).code() == 0;
                })
                .toList();
    }

    private static String memory(DemoStage stage) {
        return stage.lab().topology().nodes().stream()
                .map(node ->
                        "%s %d MiB"
                                .formatted(
                                        node.name(),
                                        stage.lab().process(node.name()).residentMiB()))
                .collect(Collectors.joining(", "));
    }
}
