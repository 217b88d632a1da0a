// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.zone;

import io.selvedge.dns.message.DomainName;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.plan.service.GlobalServicePlanner;
import io.selvedge.replication.service.GlobalService;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Answers DNS queries for the FabEdge-compatible zone {@code global}. A Service that only the own
 * cluster exports resolves as in the cluster domain, with nearby endpoints first. A ClusterIP
 * Service of other clusters resolves to a derived Service, whose backends change without any change
 * in DNS. A headless Service resolves to the working endpoints of the nearest clusters.
 */
record GlobalDnsZone(DnsServiceLookup directory) {
  /**
   * The TTL in seconds of the answers that another cluster can change at any time: lists of pods,
   * negative answers, and the ClusterIP of a local Service.
   */
  static final int SHORT_TTL = 1;

  private static final String NO_SUCH_NAME =
      "the name does not match any name pattern of the global zone, or refers to"
          + " an unknown cluster";

  /**
   * Returns whether a name under {@code global} belongs to the cluster. That zone is also a public
   * top-level domain, in which the cluster's name may be registered, so a name without {@code svc}
   * belongs to the cluster only if it refers to a global Service.
   */
  boolean contains(DomainName name) {
    var path = name.relativeTo(DnsZoneSettings.GLOBAL).reversed();
    if (path.size() >= 2 && path.getFirst().equals("svc")) {
      return path.size() > 2 || directory.hasGlobalNamespace(path.get(1));
    }
    if (path.size() != 3 || !directory.isCluster(path.getFirst())) {
      return false;
    }
    var namespace = path.get(1);
    var serviceName = path.getLast();
    if (!isLocalCluster(path.getFirst())) {
      var imported = directory.findImported(namespace, serviceName);
      return imported != null && imported.inCluster(path.getFirst()) != null;
    }
    var service = directory.find(namespace, serviceName);
    return service != null && service.spec().options().global();
  }

  DnsZoneAnswer answer(ZoneAnswerBuilder stable) {
    var query = directory.isInClusterSet() ? stable.withMaxTtl(SHORT_TTL) : stable;
    var path = query.question().name().relativeTo(DnsZoneSettings.GLOBAL).reversed();
    if (path.isEmpty()) {
      return stable.apex();
    }
    // FabEdge has deprecated SERVICE.NAMESPACE.CLUSTER.global but still resolves it.
    boolean svc = path.getFirst().equals("svc");
    var cluster = !svc ? path.getFirst() : path.size() > 3 ? path.get(3) : null;
    if (path.size() > (svc ? 5 : 3) || (cluster != null && !directory.isCluster(cluster))) {
      return query.nxDomain(NO_SUCH_NAME);
    }
    if (path.size() < 3) {
      return path.size() == 1 || directory.hasGlobalNamespace(path.get(1))
          ? query.noData("this name is only a parent of Service names")
          : query.nxDomain("there is no Service in this namespace");
    }
    var namespace = path.get(1);
    var serviceName = path.get(2);
    var hostname = path.size() == 5 ? path.getLast() : null;
    var imported =
        cluster != null && isLocalCluster(cluster)
            ? null
            : directory.findImported(namespace, serviceName);
    if (cluster != null && !isLocalCluster(cluster)) {
      var exported = imported == null ? null : imported.inCluster(cluster);
      return exported == null
          ? query.nxDomain(
              "cluster %s does not export this Service, or shares no Community with this node"
                  .formatted(cluster))
          : answerInCluster(stable, exported, cluster, hostname);
    }
    return imported == null || !imported.service().merged().getLast().isRemote()
        ? answerLocal(query, directory.find(namespace, serviceName), hostname)
        : answerNearest(stable, imported);
  }

  private DnsZoneAnswer answerNearest(ZoneAnswerBuilder stable, GlobalServicePlanner global) {
    var service = global.service();
    var derived =
        answerDerived(
            stable,
            service,
            DerivedServiceNames.nearest(service.name()),
            "the nearest working endpoints");
    if (derived != null) {
      return derived;
    }
    var query = stable.withMaxTtl(SHORT_TTL);
    var endpoints = global.nearestDnsEndpoints();
    boolean ownIsNearest =
        endpoints.stream().noneMatch(each -> each.isPublished() && each.candidate().isRemote());
    if (!service.isHeadless() && ownIsNearest && !service.exporters().getFirst().isRemote()) {
      return answerLocal(query, directory.find(service.namespace(), service.name()), null);
    }
    return query.endpoints(podsRule(service, "of the nearest clusters"), endpoints);
  }

  private DnsZoneAnswer answerInCluster(
      ZoneAnswerBuilder stable,
      GlobalServicePlanner exported,
      String cluster,
      @Nullable String hostname) {
    var service = exported.service();
    var query = stable.withMaxTtl(SHORT_TTL);
    if (hostname != null) {
      return query.endpoints(
          "the name resolves to the ready endpoints with this hostname in cluster " + cluster,
          exported.dnsEndpoints().stream()
              .filter(
                  each -> service.isHeadless() && DnsServiceLookup.hostname(each).equals(hostname))
              .toList());
    }
    var derived =
        answerDerived(
            stable,
            service,
            DerivedServiceNames.inCluster(service.name(), cluster),
            "the endpoints in cluster " + cluster);
    return derived != null
        ? derived
        : query.endpoints(podsRule(service, "in cluster " + cluster), exported.dnsEndpoints());
  }

  /** Returns the ClusterIPs of a derived Service, or null if it has none or none is needed. */
  private @Nullable DnsZoneAnswer answerDerived(
      ZoneAnswerBuilder query, GlobalService service, String name, String target) {
    var derived = service.isHeadless() ? null : directory.find(service.namespace(), name);
    return derived == null || derived.isHeadless()
        ? null
        : query.addresses(
            "the name resolves to the ClusterIPs of the derived Service %s, which leads to %s; run 'selvedge service %s/%s' to list them"
                .formatted(name, target, service.namespace(), service.name()),
            derived.spec().clusterIps());
  }

  private static String podsRule(GlobalService service, String where) {
    return (service.isHeadless() ? "" : "the derived Service has no ClusterIP yet, so ")
        + "the name resolves to the ready endpoints "
        + where;
  }

  private static DnsZoneAnswer answerLocal(
      ZoneAnswerBuilder query,
      DnsServiceLookup.@Nullable Entry service,
      @Nullable String hostname) {
    if (service == null) {
      return query.nxDomain("this node has no record of this Service");
    }
    if (!service.spec().options().global() || !service.spec().options().externalName().isEmpty()) {
      return query.nxDomain(
          "the Service does not have the label"
              + " fabedge.io/global-service=true, or is an ExternalName Service");
    }
    if (hostname != null) {
      return query.endpoints(
          "the name resolves to the ready endpoints with this hostname",
          service.isHeadless() ? service.endpoints(hostname) : List.of());
    }
    return service.isHeadless()
        ? query.endpoints(
            "the name resolves to the ready endpoints in the client's cluster, nearest first",
            service.endpoints(true))
        : query.addresses(
            "the name resolves to the ClusterIPs in the client's cluster",
            service.spec().clusterIps());
  }

  private boolean isLocalCluster(String cluster) {
    return directory.cluster().equalsIgnoreCase(cluster);
  }
}
