// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import io.selvedge.lab.LabException;

/**
 * The demo step that restarts the Service's nearest pod with a new address during the cloud outage,
 * and verifies that the ClusterIP reaches the pod again.
 */
record PodRestartDemoStep() implements DemoStep {
  @Override
  public String name() {
    return "the Service follows a pod to its new address during the cloud outage";
  }

  @Override
  public String run(DemoContext context) {
    var lab = context.lab();
    var service = context.service();
    if (service == null) {
      return "skipped: the demo Service was not created";
    }
    var pod = service.pod();
    var before = lab.podAddress(pod);
    lab.faultInjector().restart(pod, null, true);
    long start = System.nanoTime();
    var call = service.call();
    if (!Await.until(NearestEndpointDemoStep.TIMEOUT, () -> call.once().equals(pod))
        || before.equals(lab.podAddress(pod))) {
      throw new LabException(
          ("expected pod %s (previous address %s, current address %s) to"
                  + " get a new address and respond at ClusterIP %s")
              .formatted(pod, before, lab.podAddress(pod), call.address()));
    }
    return "%s moved from %s to %s and responded at ClusterIP %s again after %.1f s"
        .formatted(
            pod, before, lab.podAddress(pod), call.address(), (System.nanoTime() - start) / 1e9);
  }
}
