// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.service.GlobalService;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Computes the backends and the DNS endpoints of one global Service on one node. */
public final class GlobalServicePlanner {
  private final GlobalService service;
  private final ExportedEndpoints endpoints;

  GlobalServicePlanner(GlobalService service, ExportedEndpoints endpoints) {
    this.service = service;
    this.endpoints = endpoints;
  }

  public GlobalService service() {
    return service;
  }

  /** Returns the planner for one cluster's export, or null if that cluster exports nothing. */
  public @Nullable GlobalServicePlanner inCluster(String cluster) {
    var part = service.inCluster(cluster);
    return part == null ? null : new GlobalServicePlanner(part, endpoints);
  }

  /**
   * Returns the planner for a derived Service of this global Service. The derived Service provides
   * only the addresses, so that ports and endpoints follow the exports while the API server is
   * unavailable. Within the own cluster, the policies of the local Service apply.
   */
  ServiceLoadBalancingPlanner derived(ServiceSpec derived) {
    var ports = service.ports();
    var candidates = new ArrayList<ServiceEndpointCandidate>();
    service.merged().forEach(exporter -> candidates.addAll(endpoints.of(exporter, ports)));
    var local = endpoints.local();
    var policy =
        local == null || service.exporters().getFirst().isRemote()
            ? ServiceSpec.tombstone("", "")
            : local;
    var spec =
        derivedSpec(
            derived.withFrontend(derived.clusterIps(), ports),
            service.affinitySeconds(),
            policy.distribution(),
            policy.options().topologyLevels(),
            policy.options().internalLocal());
    return new ServiceLoadBalancingPlanner(spec, candidates, endpoints.locality());
  }

  /** Returns a Service that has the name, addresses and ports of another, and these policies. */
  static ServiceSpec derivedSpec(
      ServiceSpec frontend,
      int affinitySeconds,
      ServiceSpec.TrafficDistribution distribution,
      List<ServiceSpec.TopologyLevel> nearness,
      boolean internalLocal) {
    return new ServiceSpec(
        frontend.namespace(),
        frontend.name(),
        frontend.clusterIps(),
        frontend.ports(),
        affinitySeconds,
        distribution,
        new TreeSet<>(),
        ServiceSpec.Options.DEFAULT.withRouting(nearness, internalLocal));
  }

  /**
   * Returns all endpoints in the order for DNS answers. Remote endpoints that this node may not
   * reach are not published.
   */
  public List<DnsRankedEndpoint> dnsEndpoints() {
    var all = new ArrayList<DnsRankedEndpoint>();
    var local = endpoints.local();
    for (var exporter : service.merged()) {
      var spec = exporter.isRemote() || local == null ? exporter.spec() : local;
      endpoints.of(exporter).forEach(each -> all.add(endpoints.rank(each, spec, true)));
    }
    all.sort(DnsRankedEndpoint.ORDER);
    return all;
  }

  /**
   * Returns the {@link #dnsEndpoints}, of which only the working endpoints of the nearest clusters
   * are published. Resolvers reorder addresses, so DNS can prefer an endpoint only by omitting the
   * others. If no endpoint works, the nearest unreachable endpoints are published.
   */
  public List<DnsRankedEndpoint> nearestDnsEndpoints() {
    var all = dnsEndpoints();
    Predicate<DnsRankedEndpoint> eligible =
        all.stream().anyMatch(DnsRankedEndpoint::isWorking)
            ? DnsRankedEndpoint::isWorking
            : DnsRankedEndpoint::isPublished;
    var nearest =
        all.stream()
            .filter(eligible)
            .map(each -> each.candidate().proximity())
            .min(Comparator.naturalOrder())
            .orElse(GlobalService.Proximity.ALL);
    return all.stream()
        .map(each ->
            eligible.test(each) && each.candidate().proximity() == nearest ? each : each.omit())
        .sorted(DnsRankedEndpoint.ORDER)
        .toList();
  }
}
