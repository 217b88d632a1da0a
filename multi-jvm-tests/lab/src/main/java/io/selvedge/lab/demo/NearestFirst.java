// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ServiceCall;
import io.selvedge.lab.ServiceManifest;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/** A ClusterIP with a pod on each node but the client's leads to the one on its site. */
record NearestFirst() implements DemoStep {
    static final Duration PATIENCE = Duration.ofSeconds(30);
    static final int CALLS = 20;

    /** A call to the service, who is to answer it, and all its pods. */
    record Shown(ServiceCall call, String pod, List<String> pods) {}

    @Override
    public String name() {
        return "a ClusterIP leads to the nearest pod";
    }

    @Override
    public String run(DemoStage stage) {
        var lab = stage.lab();
        var topology = lab.topology();
        var mates =
                stage.pairs().direct().stream()
                        .filter(pair ->
                                topology.node(pair.a())
                                        .site()
                                        .equals(topology.node(pair.b()).site()))
                        .findFirst()
                        .orElse(null);
        var address = lab.serviceAddress(77);
        if (mates == null || address == null) {
            return "nothing to show: it takes a service CIDR, and two edges of one site and Community";
        }
        var pods =
                topology.nodes().stream()
                        .filter(node -> !node.name().equals(mates.a()))
                        .map(node -> Flow.firstPod(lab, node.name()))
                        .toList();
        var call = new ServiceCall(lab.netns(Flow.firstPod(lab, mates.a())), address, 80);
        long start = System.nanoTime();
        new ServiceManifest(
                        "till",
                        call.address(),
                        "selvedge.io/nearest: 'node,site,zone,region,all'",
                        "",
                        pods)
                .apply(lab);
        var nearest = Flow.firstPod(lab, mates.b());
        if (!Await.until(PATIENCE, () -> call.once().equals(nearest))) {
            throw new LabException(
                    "%s does not answer for %s: see 'selvedge service till --from %s'"
                            .formatted(nearest, call.address(), mates.a()));
        }
        double seconds = (System.nanoTime() - start) / 1e9;
        var answerers = call.answerers(CALLS);
        if (!answerers.equals(Set.of(nearest))) {
            throw new LabException(
                    "%s is the nearest, and these answered: %s".formatted(nearest, answerers));
        }
        stage.serve(new Shown(call, nearest, pods));
        return "%.1f s after it was applied: of %s, %s answers all %d calls from %s"
                .formatted(seconds, pods, nearest, CALLS, mates.a());
    }
}
