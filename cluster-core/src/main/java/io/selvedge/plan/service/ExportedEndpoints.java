// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.LocalServicePods;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.service.GlobalService.Exporter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Lists the endpoints that the exporters of one Service contribute, as seen from one node.
 *
 * @param local the Service of that name in the own cluster, or null
 * @param claims the reports about the local Service's pods, by reporting node
 */
record ExportedEndpoints(
    @Nullable ServiceSpec local,
    Map<RecordSubjectId, List<LocalServicePods.Entry>> claims,
    EndpointReachabilitySnapshot locality) {

  /** Returns the local endpoints with their nodes' corrections, or the exported endpoints. */
  List<ServiceEndpointCandidate> of(Exporter exporter) {
    if (exporter.isRemote() || local == null) {
      return exporter.endpoints().stream()
          .map(each ->
              new ServiceEndpointCandidate(each.pod(), each.address(), null, false, exporter))
          .toList();
    }
    return ServiceEndpointCandidate.of(local, claims, locality).stream()
        .map(each -> each.exportedBy(exporter, each.pod()))
        .toList();
  }

  /**
   * Returns the endpoints with their target ports for the merged ports. An endpoint serves only the
   * ports whose protocol and number its cluster has.
   */
  List<ServiceEndpointCandidate> of(Exporter exporter, Collection<ServiceSpec.Port> ports) {
    var matching = new HashMap<String, ServiceSpec.Port>();
    ports.forEach(port -> matching.compute(port.name(), (_, _) -> exporter.matching(port)));
    var candidates = new ArrayList<ServiceEndpointCandidate>();
    for (var each : of(exporter)) {
      var targets = new TreeMap<>(Map.of(ServiceSpec.PodAttributes.OTHER_PORTS, 0));
      matching.forEach((name, own) -> targets.put(name, each.pod().target(own)));
      candidates.add(
          each.exportedBy(
              exporter, each.pod().withAttributes(each.pod().attributes().withTargets(targets))));
    }
    return candidates;
  }

  /** Ranks an endpoint for DNS. A remote endpoint that this node may not reach is omitted. */
  DnsRankedEndpoint rank(ServiceEndpointCandidate candidate, ServiceSpec spec, boolean nearest) {
    var ranked = DnsRankedEndpoint.of(candidate, spec, nearest, locality);
    return candidate.isRemote() && ranked.verdict() == ServiceEndpointSelector.Verdict.NOT_ALLOWED
        ? ranked.omit()
        : ranked;
  }
}
