// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.zone;

import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.ResourceRecord;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec.Port;
import io.selvedge.plan.service.DnsRankedEndpoint;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Builds the SRV answers (RFC 2782) for the ports of a Service. */
final class SrvAnswerBuilder {
  private static final int WEIGHT = 100;

  /** The target of an SRV record: a port, a host name and its addresses. */
  private record Target(int port, DomainName name, List<IpAddress> addresses, int priority) {}

  private SrvAnswerBuilder() {}

  /**
   * Answers a query for a named port of a Service.
   *
   * @param path the protocol label and, optionally, the port label, such as {@code _tcp} and {@code
   *     _http}
   * @param answer builds the answer for the ports that match
   */
  static DnsZoneAnswer ofNamedPort(
      ZoneAnswerBuilder query,
      Collection<Port> all,
      List<String> path,
      Function<List<Port>, DnsZoneAnswer> answer) {
    var ports =
        all.stream()
            .filter(port ->
                !port.name().isEmpty() && path.getFirst().equalsIgnoreCase("_" + port.protocol()))
            .filter(port -> path.size() == 1 || path.getLast().equalsIgnoreCase("_" + port.name()))
            .toList();
    if (ports.isEmpty() || path.size() > 2) {
      return query.nxDomain("the Service has no port with this name and protocol");
    }
    return path.size() == 1
        ? query.noData("this name is only a parent of port names")
        : answer.apply(ports);
  }

  /** Returns one record for each port number, whose target is the Service itself. */
  static DnsZoneAnswer ofService(
      ZoneAnswerBuilder query, Collection<Port> ports, DomainName name, List<IpAddress> addresses) {
    return records(
        query,
        "a Service port is served at the Service's ClusterIPs",
        ports.stream().map(port -> new Target(port.port(), name, addresses, 0)).toList());
  }

  /**
   * Returns the SRV records for a Service's endpoints. Preferred endpoints get lower priority
   * values, which SRV clients try first.
   *
   * @param names returns the domain name of an endpoint, or null if it would be too long
   */
  static DnsZoneAnswer ofEndpoints(
      ZoneAnswerBuilder query,
      Collection<Port> ports,
      List<DnsRankedEndpoint> endpoints,
      Function<DnsRankedEndpoint, @Nullable DomainName> names) {
    var published = endpoints.stream().filter(DnsRankedEndpoint::isPublished).toList();
    if (published.isEmpty()) {
      return query.nxDomain("the Service has no ready endpoint").withEndpoints(endpoints);
    }
    var targets = new ArrayList<Target>();
    for (int i = 0, priority = 0; i < published.size(); i++) {
      var endpoint = published.get(i).candidate();
      var name = names.apply(published.get(i));
      if (i > 0 && DnsRankedEndpoint.ORDER.compare(published.get(i - 1), published.get(i)) != 0) {
        priority++;
      }
      for (var port : ports) {
        int target = endpoint.pod().target(port);
        if (name != null && target != 0) {
          targets.add(new Target(target, name, List.of(endpoint.address()), priority));
        }
      }
    }
    return records(query, "each ready endpoint has an SRV record with its own hostname", targets)
        .withEndpoints(endpoints);
  }

  private static DnsZoneAnswer records(ZoneAnswerBuilder query, String rule, List<Target> targets) {
    var unique = new LinkedHashMap<List<Object>, Target>();
    targets.forEach(each -> unique.putIfAbsent(List.of(each.port(), each.name()), each));
    int weight = Math.max(1, WEIGHT / Math.max(1, unique.size()));
    return query.records(
        rule,
        unique.values().stream()
            .map(each ->
                ResourceRecord.server(
                    query.question().name(),
                    query.ttl(),
                    new ResourceRecord.Srv(each.priority(), weight, each.port(), each.name())))
            .toList(),
        targets.stream()
            .flatMap(each -> query.addressesOf(each.name(), each.addresses()).stream())
            .toList());
  }
}
