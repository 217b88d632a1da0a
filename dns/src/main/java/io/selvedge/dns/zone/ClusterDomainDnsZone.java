// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.zone;

import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.DnsResponseSections;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.message.ResourceRecord;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec.Port;
import io.selvedge.plan.service.DnsRankedEndpoint;
import io.selvedge.plan.service.NodeDnsServerAddresses;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Answers DNS queries for the cluster domain according to the Kubernetes DNS-Based Service
 * Discovery specification, schema version 1.1.0.
 */
record ClusterDomainDnsZone(DnsZoneSettings settings, DnsServiceLookup directory) {
  private static final String SVC = "svc";
  private static final String POD = "pod";
  private static final String NO_SUCH_NAME =
      "the name does not match any name pattern of the cluster domain";

  DnsZoneAnswer answer(ZoneAnswerBuilder query) {
    var path = query.question().name().relativeTo(settings.domain()).reversed();
    if (path.isEmpty()) {
      return query.apex();
    }
    if (path.equals(List.of("dns-version"))) {
      return query.records(
          "the schema version of the Kubernetes DNS specification",
          List.of(ResourceRecord.text(query.question().name(), settings.ttl(), "1.1.0")),
          List.of());
    }
    var rest = path.subList(1, path.size());
    return switch (path.getFirst()) {
      case SVC -> services(query, rest);
      case POD -> pods(query, rest);
      default -> query.nxDomain(NO_SUCH_NAME);
    };
  }

  private static DnsZoneAnswer pods(ZoneAnswerBuilder query, List<String> path) {
    if (path.size() < 2) {
      return query.noData("this name is only a parent of pod names");
    }
    var label = path.getLast();
    boolean v4 = label.matches("((0|[1-9][0-9]{0,2})-){3}(0|[1-9][0-9]{0,2})");
    try {
      return path.size() == 2 && (v4 || label.matches("[0-9a-f]*(-[0-9a-f]*){2,7}"))
          ? query.addresses(
              "a pod name resolves to the address that it contains, whether or not the pod exists",
              List.of(IpAddress.parse(label.replace('-', v4 ? '.' : ':'))))
          : query.nxDomain(NO_SUCH_NAME);
    } catch (IllegalArgumentException noAddress) {
      return query.nxDomain(NO_SUCH_NAME);
    }
  }

  /**
   * Answers a query under {@code svc}.
   *
   * @param path the labels from right to left: the namespace, the Service, and any further labels
   */
  private DnsZoneAnswer services(ZoneAnswerBuilder query, List<String> path) {
    if (path.size() < 2) {
      return path.isEmpty()
              || path.getFirst().equals(NodeDnsServerAddresses.KUBE_SYSTEM)
              || directory.hasNamespace(path.getFirst())
          ? query.noData("this name is only a parent of Service names")
          : query.nxDomain("there is no Service in this namespace");
    }
    var service = directory.find(path.get(0), path.get(1));
    if (service == null
        && path.equals(
            List.of(NodeDnsServerAddresses.KUBE_SYSTEM, NodeDnsServerAddresses.KUBE_DNS))) {
      return query.addresses(
          "there is no kube-dns Service, so the name refers to this DNS server",
          settings.addresses());
    }
    if (service == null) {
      return query.nxDomain("this node has no record of this Service");
    }
    var external = service.spec().options().externalName();
    if (!external.isEmpty()) {
      return path.size() == 2
          ? alias(query, external)
          : query.nxDomain("an ExternalName Service has no subdomains");
    }
    if (path.size() == 2) {
      return service(query, service);
    }
    if (path.size() == 3 && !path.getLast().startsWith("_")) {
      var endpoints = service.endpoints(path.getLast());
      return query.wants(DnsType.SRV)
          ? srvRecords(query, service, service.spec().ports(), endpoints)
          : query.endpoints(
              "the name resolves to the ready endpoints with this hostname", endpoints);
    }
    return SrvAnswerBuilder.ofNamedPort(
        query,
        service.spec().ports(),
        path.subList(2, path.size()),
        ports -> srvRecords(query, service, ports));
  }

  private DnsZoneAnswer alias(ZoneAnswerBuilder query, String external) {
    var target = DomainName.tryParse(external);
    if (target == null) {
      return query.nxDomain("the Service's externalName is not a valid domain name");
    }
    var alias =
        ResourceRecord.withTarget(query.question().name(), DnsType.CNAME, settings.ttl(), target);
    return new DnsZoneAnswer(
        DnsResponseSections.empty(Rcode.NOERROR).withAliases(List.of(alias)),
        0,
        "the ExternalName Service is an alias for " + target,
        List.of(),
        query.wants(DnsType.CNAME) ? null : target);
  }

  private DnsZoneAnswer service(ZoneAnswerBuilder query, DnsServiceLookup.Entry service) {
    if (query.wants(DnsType.SRV)) {
      return srvRecords(query, service, service.spec().ports());
    }
    return service.isHeadless()
        ? query.endpoints(
            "a headless Service resolves to its ready endpoints", service.endpoints(false))
        : query.addresses("a Service resolves to its ClusterIPs", service.spec().clusterIps());
  }

  private DnsZoneAnswer srvRecords(
      ZoneAnswerBuilder query, DnsServiceLookup.Entry service, Collection<Port> ports) {
    if (service.isHeadless()) {
      return srvRecords(query, service, ports, service.endpoints(false));
    }
    var name = name(service, List.of());
    return name == null
        ? query.nxDomain(NO_SUCH_NAME)
        : SrvAnswerBuilder.ofService(query, ports, name, service.spec().clusterIps());
  }

  private DnsZoneAnswer srvRecords(
      ZoneAnswerBuilder query,
      DnsServiceLookup.Entry service,
      Collection<Port> ports,
      List<DnsRankedEndpoint> endpoints) {
    return SrvAnswerBuilder.ofEndpoints(
        query, ports, endpoints, each -> name(service, List.of(DnsServiceLookup.hostname(each))));
  }

  /**
   * Answers a reverse (PTR) lookup. Returns null if the address belongs to no Service or endpoint
   * and is outside the cluster's CIDRs; the caller then forwards the query upstream.
   */
  @Nullable DnsZoneAnswer reverse(DnsQuestion question, IpAddress address) {
    var names =
        new ArrayList<@Nullable DomainName>(new ClusterSetDnsZone(directory).namesAt(address));
    for (var service : directory.candidatesAt(address)) {
      if (service.spec().clusterIps().contains(address)) {
        names.add(name(service, List.of()));
      }
      for (var each :
          service.isHeadless() ? service.endpoints(false) : List.<DnsRankedEndpoint>of()) {
        if (each.isPublished() && each.candidate().address().equals(address)) {
          names.add(name(service, List.of(DnsServiceLookup.hostname(each))));
        }
      }
    }
    var records =
        names.stream()
            .filter(Objects::nonNull)
            .map(name ->
                ResourceRecord.withTarget(question.name(), DnsType.PTR, settings.ttl(), name))
            .toList();
    var labels = question.name().labels();
    var query =
        new ZoneAnswerBuilder(
            question,
            new DomainName(labels.subList(labels.size() - 2, labels.size())),
            settings.ttl());
    if (records.isEmpty()) {
      return directory.isClusterAddress(address)
          ? query.nxDomain(
              "the address is in a cluster range but belongs to no"
                  + " Service and no ready endpoint of a headless Service")
          : null;
    }
    return query.records(
        "the address is a ClusterIP or an endpoint of a headless Service", records, List.of());
  }

  /**
   * Returns the Service's domain name with the given labels prepended, or null if it would be too
   * long.
   */
  private @Nullable DomainName name(DnsServiceLookup.Entry service, List<String> prefix) {
    var labels = new ArrayList<>(prefix);
    labels.addAll(List.of(service.spec().name(), service.spec().namespace(), SVC));
    return settings.domain().prepend(labels);
  }
}
