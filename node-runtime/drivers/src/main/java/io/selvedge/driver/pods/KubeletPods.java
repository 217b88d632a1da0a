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
 * What a kubelet's Pods API (KEP-4188) adds to the runtime's word: readiness, and labels as they
 * are now. It does not say which pods there are: one that started in a cut knows none.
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
            // With another address it speaks of a former life.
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

    /** One that is being deleted is ready to its kubelet, and draining to its services. */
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
