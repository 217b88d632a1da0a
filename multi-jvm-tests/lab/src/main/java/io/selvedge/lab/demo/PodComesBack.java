// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import io.selvedge.lab.LabException;

/** With the cloud gone, the pod behind the ClusterIP comes back with another address. */
record PodComesBack() implements DemoStep {
    @Override
    public String name() {
        return "its pod comes back with a new address, and no API knows";
    }

    @Override
    public String run(DemoStage stage) {
        var lab = stage.lab();
        var service = stage.service();
        if (service == null) {
            return "nothing to show without a service";
        }
        var pod = service.pod();
        var before = lab.podAddress(pod);
        lab.mishaps().restart(pod, null, true);
        long start = System.nanoTime();
        var call = service.call();
        if (!Await.until(NearestFirst.PATIENCE, () -> call.once().equals(pod))
                || before.equals(lab.podAddress(pod))) {
            throw new LabException(
                    "%s was at %s, is at %s, and does not answer for %s"
                            .formatted(pod, before, lab.podAddress(pod), call.address()));
        }
        return "%s moved from %s to %s, and answers for %s again after %.1f s"
                .formatted(
                        pod,
                        before,
                        lab.podAddress(pod),
                        call.address(),
                        (System.nanoTime() - start) / 1e9);
    }
}
