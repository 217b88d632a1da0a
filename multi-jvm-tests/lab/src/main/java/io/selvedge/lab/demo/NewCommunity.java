// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import io.selvedge.lab.Exec;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import java.time.Duration;
import java.util.List;

/**
 * The demo step that creates a Community after the API server has recovered, and verifies that two previously isolated edge nodes can then communicate.
 */
record NewCommunity() implements DemoStep {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @Override
    public String name() {
        return "a Community created after the outage takes effect";
    }

    @Override
    public String run(DemoStage stage) {
        var lab = stage.lab();
        var strangers =
                stage.pairs()
                        .strangers()
                        .orElseThrow(() -> new LabException("this step needs two edges that share no Community, but" + " there are none"));
        var community =
                """
                apiVersion: fabedge.io/v1alpha1
                kind: Community
                metadata: { name: after-the-heal }
                spec: { members: [%1$s.%2$s, %1$s.%3$s] }
                """
                        .formatted(cluster(lab), strangers.a(), strangers.b());
        Exec.must(lab.kubectl(List.of("apply", "-f", "-")), community);
        long made = System.nanoTime();
        var pod = lab.netns(Flow.firstPod(lab, strangers.a()));
        var to = lab.podAddress(Flow.firstPod(lab, strangers.b()));
        var ping = pod.command(List.of("ping", "-n", "-c", "1", "-W", "0.5", to));
        if (!Await.until(PATIENCE, () -> Exec.run(ping, "").code() == 0)) {
            throw new LabException(
                    "the pods of %s still cannot communicate after %d s".formatted(strangers, PATIENCE.toSeconds()));
        }
        double talk = (System.nanoTime() - made) / 1e9;
        lab.runKubectl(
                "wait", "--for=condition=Ready", "community/after-the-heal", "--timeout=60s");
        return ("the pods of %s could communicate %.1f s after 'kubectl apply'; 'kubectl" + " wait' returned after %.1f s")
                .formatted(strangers, talk, (System.nanoTime() - made) / 1e9);
    }

    private static String cluster(Lab lab) {
        var name = List.of("get", "fabrics", "-o", "jsonpath={.items[0].metadata.name}");
        if (!Await.until(PATIENCE, () -> Exec.run(lab.kubectl(name), "").code() == 0)) {
            throw new LabException("the API server has not recovered; check it with 'selvedge lab kubectl'");
        }
        return Exec.must(lab.kubectl(name), "");
    }
}
