// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.zone;

import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.DnsResponseSections;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.Rcode;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of all DNS zones for which a node is authoritative: the cluster domain, the cluster's
 * names under {@code global} and {@code clusterset.local}, and the reverse names of cluster
 * addresses. Lookups never fail and never query another server. Not thread-safe.
 */
public final class LocalDnsZones {
  private static final int ALIASES_MAX = 8;

  private final DnsZoneSettings settings;
  private final ClusterDomainDnsZone cluster;
  private final GlobalDnsZone global;
  private final DnsServiceLookup directory;
  private final ServiceDnsSnapshot facts;

  /** The zones of the last other node that needed its own, by its fabric address. */
  private Map<IpAddress, LocalDnsZones> lastClient = Map.of();

  public LocalDnsZones(DnsZoneSettings settings, ServiceDnsSnapshot facts) {
    this(settings, facts, null);
  }

  private LocalDnsZones(
      DnsZoneSettings settings, ServiceDnsSnapshot facts, @Nullable NodeGrant client) {
    this.facts = facts;
    this.directory = new DnsServiceLookup(facts, client);
    this.settings = settings;
    this.cluster = new ClusterDomainDnsZone(settings, directory);
    this.global = new GlobalDnsZone(directory);
  }

  /**
   * Returns the zones as seen from the site of another node, which uses this node as its fallback
   * server. Returns null if the address is not the fabric address of a node.
   */
  public @Nullable LocalDnsZones forNodeAt(IpAddress address) {
    var node = facts.view().nodeGrant(facts.view().nodeAt(address));
    if (node != null && !lastClient.containsKey(address)) {
      lastClient = Map.of(address, new LocalDnsZones(settings, facts, node));
    }
    return lastClient.get(address);
  }

  /**
   * Answers a question, or returns null if the name is outside the local zones. CNAME records are
   * followed until they leave the local zones, form a loop, or exceed the chain length limit.
   */
  public @Nullable DnsZoneAnswer answer(DnsQuestion question) {
    var first = answerOnce(question);
    if (first == null || first.alias() == null) {
      return first;
    }
    var seen = new HashSet<>(Set.of(question.name()));
    var last = first;
    var sections = first.sections();
    while (last.alias() != null && seen.add(last.alias()) && seen.size() <= ALIASES_MAX) {
      var next = answerOnce(new DnsQuestion(last.alias(), question.type()));
      if (next == null) {
        return new DnsZoneAnswer(sections, 0, first.rule(), List.of(), last.alias());
      }
      sections = next.sections().withAliases(sections.answers());
      last = next;
    }
    return new DnsZoneAnswer(
        sections,
        0,
        first.rule()
            + "; "
            + (last.alias() == null ? last.rule() : "the CNAME chain loops or is too long"),
        last.endpoints(),
        null);
  }

  /**
   * Returns NXDOMAIN for a cluster name with a search domain appended, such as {@code
   * till.shop.svc.cluster.local.lan}, and null for any other name. A pod's resolver tries such
   * names before the real name. They are answered locally because forwarding fails while the
   * upstream servers are unreachable, and some resolvers then never try the real name.
   */
  public @Nullable DnsZoneAnswer answerSearchPathName(DomainName name) {
    if (name.isIn(DnsZoneSettings.CLUSTER_SET)) {
      return null;
    }
    for (var zone :
        List.of(settings.domain(), DnsZoneSettings.GLOBAL, DnsZoneSettings.CLUSTER_SET)) {
      for (var kind : List.of("svc", "pod")) {
        if (Collections.indexOfSubList(
                name.labels(), Objects.requireNonNull(zone.prepend(List.of(kind))).labels())
            > 1) {
          return new DnsZoneAnswer(
              DnsResponseSections.empty(Rcode.NXDOMAIN),
              0,
              "the name is a cluster name with a search domain appended",
              List.of(),
              null);
        }
      }
    }
    return null;
  }

  /**
   * Answers a question for any name that {@link DnsZoneSettings#spansClusters} as if no other
   * server had such names, for clients whose queries are never forwarded.
   */
  public DnsZoneAnswer answerGlobal(DnsQuestion question) {
    return answerIn(
        question.name().isIn(DnsZoneSettings.CLUSTER_SET)
            ? DnsZoneSettings.CLUSTER_SET
            : DnsZoneSettings.GLOBAL,
        question);
  }

  private @Nullable DnsZoneAnswer answerOnce(DnsQuestion question) {
    var name = question.name();
    if (name.isIn(DnsZoneSettings.CLUSTER_SET)) {
      return directory.servesClusterSetName(name)
          ? answerIn(DnsZoneSettings.CLUSTER_SET, question)
          : null;
    }
    var zone = name.isIn(settings.domain()) ? settings.domain() : DnsZoneSettings.GLOBAL;
    if (!name.isIn(zone)) {
      var address = name.toAddress();
      return address == null ? null : cluster.reverse(question, address);
    }
    return zone.equals(DnsZoneSettings.GLOBAL) && !global.contains(name)
        ? null
        : answerIn(zone, question);
  }

  private DnsZoneAnswer answerIn(DomainName zone, DnsQuestion question) {
    var query = new ZoneAnswerBuilder(question, zone, settings.ttl());
    var labels = question.name().relativeTo(zone);
    if (labels.equals(ZoneAnswerBuilder.SERVER)) {
      return query.addresses("the name refers to this DNS server", settings.addresses());
    }
    if (labels.equals(List.of(ZoneAnswerBuilder.SERVER.getLast()))) {
      return query.noData("this name is only a parent of the DNS server's name");
    }
    if (zone.equals(DnsZoneSettings.CLUSTER_SET)) {
      return new ClusterSetDnsZone(directory).answer(query);
    }
    return zone.equals(DnsZoneSettings.GLOBAL) ? global.answer(query) : cluster.answer(query);
  }
}
