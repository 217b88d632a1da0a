// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.ServiceExternalAddressFilter.UnservedAddressOrPort;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.ServiceSpec;
import java.util.Comparator;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Limits the endpoints of a Service so that its rules fit into the memory of an edge. A node needs
 * one nftables element for each combination of an address, a port and an endpoint.
 */
final class ServiceSizeLimit {
  private static final int MAX_ELEMENTS = 100_000;

  private ServiceSizeLimit() {}

  /** Returns the Service with as many endpoints as fit, preferring the ready endpoints. */
  static ServiceIntent apply(ServiceIntent service, Consumer<UnservedAddressOrPort> onFinding) {
    var spec = service.spec();
    if (spec.clusterIps().isEmpty() || spec.options().otherProxy()) {
      return service;
    }
    // An external address has separate backends for clients inside and outside the cluster.
    int addresses = 1 + 2 * spec.exposure().addresses().size();
    if ((long) service.pods() * spec.ports().size() * (addresses + 1) <= MAX_ELEMENTS) {
      return service;
    }
    var pods =
        service.podsByNode().entrySet().stream()
            .flatMap(node -> node.getValue().stream().map(pod -> Map.entry(node.getKey(), pod)));
    var kept = new TreeMap<String, SortedSet<ServiceSpec.Pod>>();
    long elements = 0;
    for (var each :
        pods.sorted(Comparator.comparing(pod -> pod.getValue().attributes().condition()))
            .toList()) {
      for (var port : spec.ports()) {
        if (each.getValue().target(port) != 0) {
          elements += addresses + (port.nodePort() == 0 ? 0 : 1);
        }
      }
      if (elements <= MAX_ELEMENTS) {
        kept.computeIfAbsent(each.getKey(), _ -> new TreeSet<>()).add(each.getValue());
      }
    }
    if (elements <= MAX_ELEMENTS) {
      return service;
    }
    var limited = new ServiceIntent(spec, kept);
    onFinding.accept(
        new UnservedAddressOrPort(
            "spec.ports",
            ("only %d of %d endpoints are used, because the Service has %d combinations of address,"
                    + " port and endpoint, and the limit is %d")
                .formatted(limited.pods(), service.pods(), elements, MAX_ELEMENTS),
            "use fewer ports, NodePorts, external addresses or endpoints"));
    return limited;
  }
}
