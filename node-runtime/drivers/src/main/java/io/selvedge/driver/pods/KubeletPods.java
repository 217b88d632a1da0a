// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.pods;

import io.selvedge.plan.service.RunningPod;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;

/**
 * Adds readiness and current labels from the kubelet's Pods API (KEP-4188) to the pods reported by the container runtime. The kubelet is not used to list pods, because a kubelet that starts while the API server is unreachable knows no pods.
 */
record KubeletPods(Path socket) {
    List<RunningPod> improve(List<RunningPod> running) throws IOException {
        var known = new HashMap<String, ProtoFields>();
        for (var pod : new Grpc(socket).call("/v1alpha1.Pods/ListPods", new byte[0]).messages(1)) {
            known.put(pod.message(1).text(3) + "/" + pod.message(1).text(1), pod);
        }
        var improved = new ArrayList<RunningPod>();
        for (var pod : running) {
            var told = known.get(pod.id());
            // If the address differs, the kubelet's data describes a previous incarnation of the
            // pod.
            boolean same =
                    told != null
                            && Sandboxes.address(told.message(3).text(6))
                                    .anyMatch(pod.addresses()::contains);
            improved.add(
                    told == null || !same
                            ? pod
                            : new RunningPod(
                                    pod.namespace(),
                                    pod.name(),
                                    pod.addresses(),
                                    told.message(1).texts(11),
                                    readiness(pod, told)));
        }
        return improved;
    }

    /**
     * Returns the readiness of a pod. The kubelet's Ready condition is ignored for a terminating pod, which the kubelet still reports as ready while its Services are draining it.
     */
    private static RunningPod.Readiness readiness(RunningPod pod, ProtoFields told)
            throws IOException {
        if (pod.readiness() == RunningPod.Readiness.UNREADY || told.message(1).has(9)) {
            return pod.readiness();
        }
        for (var condition : told.message(3).messages(2)) {
            if (condition.text(1).equals("Ready")) {
                return condition.text(2).equals("True")
                        ? RunningPod.Readiness.READY
                        : RunningPod.Readiness.UNREADY;
            }
        }
        return pod.readiness();
    }
}
