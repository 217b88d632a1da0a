// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import io.selvedge.lab.LabException;
import io.selvedge.lab.Pinger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The demo step that reconnects the cloud, restores the manifests, and verifies that cloud and edge pods can communicate again within five seconds.
 */
record CloudBack() implements DemoStep {
    private static final Duration LIMIT = Duration.ofSeconds(5);
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @Override
    public String name() {
        return "cloud connectivity recovers within 5 s";
    }

    @Override
    public String run(DemoStage stage) {
        var lab = stage.lab();
        var flows = new ArrayList<Flow>();
        for (var cloud : stage.pairs().cloudNodes()) {
            for (var edge : stage.pairs().edges()) {
                var cloudPod = Flow.firstPod(lab, cloud);
                var edgePod = Flow.firstPod(lab, edge);
                flows.add(Flow.betweenPods(lab, cloudPod, edgePod));
                flows.add(Flow.betweenPods(lab, edgePod, cloudPod));
            }
        }
        lab.regainIntent();
        var pingers = stage.ping(flows);
        long healed = System.nanoTime();
        lab.healAll();
        boolean back = Await.until(PATIENCE, () -> silent(pingers, flows).isEmpty());
        double seconds = (System.nanoTime() - healed) / 1e9;
        var silent = silent(pingers, flows);
        Pinger.stop(pingers);
        if (!back || seconds > LIMIT.toSeconds()) {
            throw new LabException(
                    "%.1f s after reconnecting the cloud: %s"
                            .formatted(
                                    seconds,
                                    silent.isEmpty()
                                            ? "all flows recovered, but later than the limit"
                                            : "no ping replies on " + silent));
        }
        if (!lab.awaitCarrying(PATIENCE)) {
            throw new LabException("the pods respond, but some nodes are still unhealthy: " + lab.notCarrying());
        }
        return "all %d ping flows between cloud and edge pods recovered %.1f s after reconnecting"
                .formatted(flows.size(), seconds);
    }

    private static List<String> silent(List<Pinger> pingers, List<Flow> flows) {
        var names = new ArrayList<String>();
        for (int i = 0; i < pingers.size(); i++) {
            if (!pingers.get(i).answeredAfter(0)) {
                names.add(flows.get(i).name());
            }
        }
        return names;
    }
}
