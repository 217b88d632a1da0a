// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import io.selvedge.lab.DigResult;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ServiceManifest;
import java.util.List;
import java.util.function.Supplier;

/**
 * The demo step that verifies that the global DNS name of a headless Service lists the pod at the
 * client's site first. It runs once with the cloud connected, and again after that pod has
 * restarted during the cloud outage.
 */
record NearestEndpointDnsDemoStep(boolean duringOutage) implements DemoStep {
  private static final String NAME = "tills.default.svc.global";

  @Override
  public String name() {
    return duringOutage
        ? "DNS returns the pod's new address during the cloud outage"
        : "DNS lists the nearest pod first";
  }

  @Override
  public String run(DemoContext context) {
    var lab = context.lab();
    var service = context.service();
    if (service == null) {
      return "skipped: the demo Service was not created";
    }
    if (!duringOutage) {
      new ServiceManifest("tills", "None", "", "", service.pods()).apply(lab);
    }
    var address = lab.podAddress(service.pod());
    var podAddresses =
        service.pods().stream()
            .filter(pod -> lab.fabric().allows(service.client(), lab.topology().pod(pod).node()))
            .map(lab::podAddress)
            .toList();
    var allPods = service.pods().stream().map(lab::podAddress).toList();
    Supplier<List<String>> resolved =
        () ->
            DigResult.query(service.call().from(), NAME, address.contains(":") ? "AAAA" : "A")
                .values();
    if (!Await.until(
        NearestEndpointDemoStep.TIMEOUT,
        () -> isExpectedAnswer(resolved.get(), address, podAddresses, allPods))) {
      throw new LabException(
          ("expected %s first among the addresses %s, but %s resolves to"
                  + " %s; run 'selvedge resolve %3$s' for details")
              .formatted(address, podAddresses, NAME, resolved.get()));
    }
    return "%s resolves to %s; the first address belongs to the nearest pod, %s"
        .formatted(NAME, resolved.get(), service.pod());
  }

  private static boolean isExpectedAnswer(
      List<String> resolved, String nearest, List<String> podAddresses, List<String> allPods) {
    return resolved.indexOf(nearest) == 0
        && resolved.containsAll(podAddresses)
        && allPods.containsAll(resolved);
  }
}
