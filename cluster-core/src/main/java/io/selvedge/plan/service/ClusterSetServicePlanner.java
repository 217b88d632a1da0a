// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.ServiceExportSettings;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.TopologyLevel;
import io.selvedge.replication.service.ClusterSetService;
import io.selvedge.replication.service.GlobalService.Exporter;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Computes the backends and the DNS endpoints of one Service in {@code clusterset.local} on one
 * node. Not thread-safe.
 */
public final class ClusterSetServicePlanner {
  private final ClusterSetService service;
  private final ExportedEndpoints endpoints;
  private @Nullable List<DnsRankedEndpoint> dnsEndpoints;

  ClusterSetServicePlanner(ClusterSetService service, ExportedEndpoints endpoints) {
    this.service = service;
    this.endpoints = endpoints;
  }

  public ClusterSetService service() {
    return service;
  }

  /**
   * Returns the planner for the derived Service that provides the ClusterSet IP. Everything but the
   * addresses comes from the exports, so it stays current while the API server is unavailable. The
   * topology hints and annotations of the local Service do not apply.
   */
  ServiceLoadBalancingPlanner derived(ServiceSpec derived) {
    var ports = service.ports();
    var candidates = new ArrayList<ServiceEndpointCandidate>();
    for (var exporter : service.exporters()) {
      for (var each : endpointsOf(exporter, ports)) {
        var attributes = each.pod().attributes().withHints(List.of(), List.of());
        candidates.add(each.exportedBy(exporter, each.pod().withAttributes(attributes)));
      }
    }
    List<TopologyLevel> nearness =
        switch (service.trafficDistribution()) {
          case "" -> List.of();
          case ServiceExportSettings.PREFER_SAME_NODE ->
              List.of(TopologyLevel.NODE, TopologyLevel.ZONE, TopologyLevel.ALL);
          default -> List.of(TopologyLevel.ZONE, TopologyLevel.ALL);
        };
    var spec =
        GlobalServicePlanner.derivedSpec(
            derived.withFrontend(derived.clusterIps(), ports),
            service.affinitySeconds(),
            nearness.isEmpty()
                ? ServiceSpec.TrafficDistribution.EVEN
                : ServiceSpec.TrafficDistribution.NEAREST,
            nearness,
            service.internalLocal());
    return new ServiceLoadBalancingPlanner(
        spec.withExport(service.oldest()), candidates, endpoints.locality());
  }

  private List<ServiceEndpointCandidate> endpointsOf(
      Exporter exporter, Set<ServiceSpec.Port> ports) {
    return endpoints.of(exporter, ports).stream()
        .filter(each -> ClusterSetService.hasFamily(exporter, each.address()))
        .toList();
  }

  /**
   * Returns the endpoints of all clusters in the order for DNS answers, with their target ports for
   * the merged ports. Remote endpoints that this node may not reach are not published.
   */
  public List<DnsRankedEndpoint> dnsEndpoints() {
    if (dnsEndpoints == null) {
      var ports = service.ports();
      dnsEndpoints =
          service.exporters().stream()
              .flatMap(exporter ->
                  endpointsOf(exporter, ports).stream()
                      .map(each -> endpoints.rank(each, exporter.spec(), false)))
              .sorted(DnsRankedEndpoint.ORDER)
              .toList();
    }
    return dnsEndpoints;
  }

  /**
   * Returns the {@link #dnsEndpoints}, of which only the working endpoints are published. If no
   * endpoint works, the unreachable endpoints are published.
   */
  public List<DnsRankedEndpoint> workingDnsEndpoints() {
    var all = dnsEndpoints();
    return all.stream().noneMatch(DnsRankedEndpoint::isWorking)
        ? all
        : all.stream()
            .map(each -> each.isWorking() ? each : each.omit())
            .sorted(DnsRankedEndpoint.ORDER)
            .toList();
  }

  /**
   * Returns the working endpoints whose addresses can replace a ClusterSet IP that does not exist
   * yet, because they serve every port under its own number and every node may use them.
   */
  public List<DnsRankedEndpoint> substituteEndpoints() {
    var ports = service.ports();
    return dnsEndpoints().stream()
        .filter(each -> each.isWorking() && !service.internalLocal())
        .filter(each ->
            ports.stream().allMatch(port -> each.candidate().pod().target(port) == port.port()))
        .toList();
  }
}
