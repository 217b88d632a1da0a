// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.zone;

import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.ResourceRecord;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec.Port;
import io.selvedge.plan.service.ClusterSetServicePlanner;
import io.selvedge.plan.service.DnsRankedEndpoint;
import io.selvedge.replication.service.ClusterSetService;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Answers DNS queries for {@code clusterset.local} according to the Kubernetes DNS-Based
 * Multicluster Service Discovery specification (KEP-1645), schema version 1.0.0. Only the answers
 * with a ClusterSet IP have the full TTL, because another cluster can change all others at any
 * time.
 */
record ClusterSetDnsZone(DnsServiceLookup directory) {
  private static final String SVC = "svc";
  private static final String NO_SUCH_NAME =
      "the name does not match any name pattern of clusterset.local";

  /** Answers a query for a name in the zone. */
  DnsZoneAnswer answer(ZoneAnswerBuilder stable) {
    var query = stable.withMaxTtl(GlobalDnsZone.SHORT_TTL);
    var name = query.question().name();
    var path = name.relativeTo(DnsZoneSettings.CLUSTER_SET).reversed();
    if (path.isEmpty()) {
      return stable.apex();
    }
    if (path.equals(List.of("dns-version"))) {
      return stable.records(
          "the schema version of the multicluster DNS specification",
          List.of(ResourceRecord.text(name, stable.ttl(), "1.0.0")),
          List.of());
    }
    if (!path.getFirst().equals(SVC)) {
      return query.nxDomain(NO_SUCH_NAME);
    }
    if (path.size() < 3) {
      return path.size() == 1 || directory.hasGlobalNamespace(path.get(1))
          ? query.noData("this name is only a parent of Service names")
          : query.nxDomain("there is no Service in this namespace");
    }
    var imported = directory.findInClusterSet(path.get(1), path.get(2));
    if (imported == null) {
      return query.nxDomain(
          "this node knows no valid ServiceExport for this Service, in its own cluster or"
              + " in a cluster with which it shares a Community");
    }
    var rest = path.subList(3, path.size());
    if (rest.isEmpty()) {
      return query.wants(DnsType.SRV)
          ? srvRecords(stable, imported, imported.service().ports())
          : addresses(stable, imported);
    }
    return rest.getFirst().startsWith("_")
        ? SrvAnswerBuilder.ofNamedPort(
            query, imported.service().ports(), rest, ports -> srvRecords(stable, imported, ports))
        : pod(query, imported, rest);
  }

  private DnsZoneAnswer addresses(ZoneAnswerBuilder stable, ClusterSetServicePlanner imported) {
    var service = imported.service();
    var query = stable.withMaxTtl(GlobalDnsZone.SHORT_TTL);
    if (service.isHeadless()) {
      return query.endpoints(
          "a headless Service resolves to the ready endpoints of all reachable clusters",
          imported.workingDnsEndpoints());
    }
    var addresses = clusterSetIps(service);
    if (!addresses.isEmpty()) {
      boolean hasFamily =
          addresses.stream().anyMatch(each -> query.wants(each.isV6() ? DnsType.AAAA : DnsType.A));
      var question = hasFamily ? stable : query;
      return question.addresses(
          "the name resolves to the ClusterSet IPs; run 'selvedge service %s/%s' to list their endpoints"
              .formatted(service.namespace(), service.name()),
          addresses);
    }
    var local = directory.find(service.namespace(), service.name());
    if (local != null && !local.isHeadless() && ownClusterHasAllPorts(imported)) {
      return query.addresses(
          "the Service has no ClusterSet IP yet, so the name resolves to the ClusterIPs in"
              + " the client's cluster",
          local.spec().clusterIps());
    }
    return query.endpoints(
        "the Service has no ClusterSet IP yet, so the name resolves to the working endpoints"
            + " that serve every port under its own number",
        imported.substituteEndpoints());
  }

  /** Returns whether the own cluster has a working endpoint that serves all merged ports. */
  private static boolean ownClusterHasAllPorts(ClusterSetServicePlanner imported) {
    var ports = imported.service().ports();
    return imported.dnsEndpoints().stream()
        .filter(each -> each.isWorking() && !each.candidate().isRemote())
        .anyMatch(
            each -> ports.stream().allMatch(port -> each.candidate().pod().target(port) != 0));
  }

  private List<IpAddress> clusterSetIps(ClusterSetService service) {
    var derived =
        directory.find(service.namespace(), DerivedServiceNames.clusterSet(service.name()));
    return service.addresses(derived == null ? null : derived.spec());
  }

  /**
   * Answers a query for a pod of a headless Service. The specification forbids records for the name
   * of a cluster alone.
   *
   * @param path the cluster and, optionally, the hostname
   */
  private static DnsZoneAnswer pod(
      ZoneAnswerBuilder query, ClusterSetServicePlanner imported, List<String> path) {
    if (!imported.service().isHeadless() || path.size() > 2) {
      return query.nxDomain(NO_SUCH_NAME);
    }
    var inCluster =
        imported.dnsEndpoints().stream()
            .filter(each -> clusterOf(each).equalsIgnoreCase(path.getFirst()))
            .toList();
    if (path.size() == 1) {
      return inCluster.stream().anyMatch(DnsRankedEndpoint::isPublished)
          ? query.noData("this name is only a parent of pod names")
          : query.nxDomain("the Service has no ready endpoint in this cluster");
    }
    return query.endpoints(
        "the name resolves to the ready endpoints with this hostname in this cluster",
        inCluster.stream()
            .filter(each -> DnsServiceLookup.hostname(each).equalsIgnoreCase(path.getLast()))
            .toList());
  }

  private DnsZoneAnswer srvRecords(
      ZoneAnswerBuilder stable, ClusterSetServicePlanner imported, Collection<Port> ports) {
    var service = imported.service();
    var query = stable.withMaxTtl(GlobalDnsZone.SHORT_TTL);
    if (service.isHeadless()) {
      return SrvAnswerBuilder.ofEndpoints(
          query,
          ports,
          imported.workingDnsEndpoints(),
          each -> name(service, List.of(DnsServiceLookup.hostname(each), clusterOf(each))));
    }
    var name = name(service, List.of());
    return name == null
        ? query.nxDomain(NO_SUCH_NAME)
        : SrvAnswerBuilder.ofService(query, ports, name, clusterSetIps(service));
  }

  /** Returns the names of a remote endpoint of headless Services (section 2.4.3). */
  List<DomainName> namesAt(IpAddress address) {
    return directory.importsAt(address).stream()
        .filter(imported -> imported.service().isHeadless())
        .flatMap(imported ->
            imported.dnsEndpoints().stream()
                .filter(each ->
                    each.isPublished()
                        && each.candidate().isRemote()
                        && each.candidate().address().equals(address))
                .map(each ->
                    name(
                        imported.service(),
                        List.of(DnsServiceLookup.hostname(each), clusterOf(each)))))
        .filter(Objects::nonNull)
        .toList();
  }

  private static String clusterOf(DnsRankedEndpoint endpoint) {
    return Objects.requireNonNull(endpoint.candidate().exporter()).cluster();
  }

  /** Returns the Service's name with the given labels prepended, or null if it is too long. */
  private static @Nullable DomainName name(ClusterSetService service, List<String> prefix) {
    var labels = new ArrayList<>(prefix);
    labels.addAll(List.of(service.name(), service.namespace(), SVC));
    return DnsZoneSettings.CLUSTER_SET.prepend(labels);
  }
}
