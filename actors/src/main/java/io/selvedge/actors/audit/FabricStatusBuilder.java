// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.audit.FabricStatus.Community;
import io.selvedge.actors.audit.FabricStatus.Node;
import io.selvedge.actors.audit.FabricStatus.NodeHealthPeriod;
import io.selvedge.actors.audit.FabricStatus.Service;
import io.selvedge.actors.audit.FabricStatus.Tunnel;
import io.selvedge.actors.audit.FabricStatus.TunnelEnd;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.model.HealthChange;
import io.selvedge.model.NodeRole;
import io.selvedge.model.ServiceRecordSplitter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the fabric's status from the pieces of entity state ({@link AuditedStateFact}) that the
 * audit log has for one point in time. The pieces may be added in any order.
 *
 * <p>The console builds a status for each step of its time slider, so the code for each node and
 * tunnel avoids streams, which are slow with the JVM's client compiler.
 */
final class FabricStatusBuilder {
  private static final String CONNECTOR = NodeRole.CONNECTOR.toString();

  /**
   * A piece of an entity's state from the audit log, with the time since which it has been valid.
   *
   * @param until the time at which the value was replaced, or null; needed only for health
   */
  record TimestampedFact(
      EntityId entity, Instant since, AuditedStateFact fact, @Nullable Instant until) {}

  /** The facts about one node id, which need not belong to a declared node. */
  private static final class NodeFacts {
    private final String id;
    private @Nullable NodeHealthPeriod health;
    private AuditedStateFact.@Nullable DeclaredNodeAttributes declared;
    private AuditedStateFact.@Nullable NodeAllocation addresses;
    private @Nullable String problem;
    private @Nullable String version;
    private Instant since = Instant.EPOCH;
    private boolean connector;

    /** The position of the node in the order of names. */
    private int rank;

    /** The declared name, or the id ({@code cluster/uid}) if the node is not declared. */
    private String name;

    NodeFacts(String id) {
      this.id = id;
      this.name = id;
    }
  }

  /** A tunnel with a number that sorts it by the names of its nodes. */
  private record SortableTunnel(long rank, Tunnel tunnel) {}

  /** One node's report about a tunnel. */
  private record TunnelEndReport(TunnelEnd end, boolean undated) {}

  private final Map<String, NodeFacts> nodes = new LinkedHashMap<>();
  private final Map<String, List<TimestampedFact>> tunnels = new LinkedHashMap<>();
  private final Map<String, NodeHealthPeriod> outages = new HashMap<>();
  private final List<TimestampedFact> communities = new ArrayList<>();
  private final SortedMap<String, Service> services = new TreeMap<>();
  private AuditedStateFact.@Nullable DeclaredFabricSettings fabric;
  private Instant fabricSince = Instant.EPOCH;

  void add(TimestampedFact dated) {
    var id = dated.entity().id();
    switch (dated.fact()) {
      case AuditedStateFact.ReportedTunnelState _ -> factsOfTunnel(id).add(dated);
      case AuditedStateFact.AllocationRejection value -> factsOfNode(id).problem = value.message();
      case AuditedStateFact.AgentVersion value -> factsOfNode(id).version = value.version();
      case AuditedStateFact.Health value -> {
        if (value.reporter() == null) {
          factsOfNode(id).health = period(dated, value);
        } else {
          factsOfTunnel(id).add(dated);
        }
      }
      case AuditedStateFact.DeclaredNodeAttributes value -> {
        var node = factsOfNode(id);
        node.declared = value;
        node.name = value.name();
        node.connector = value.roles().contains(CONNECTOR);
        node.since = node.addresses == null ? dated.since() : node.since;
      }
      case AuditedStateFact.NodeAllocation value -> {
        var node = factsOfNode(id);
        node.addresses = value;
        node.since = dated.since();
      }
      case AuditedStateFact.DeclaredFabricSettings value -> {
        fabric = value;
        fabricSince = dated.since();
      }
      case AuditedStateFact.Offline value ->
          outages.put(
              value.node(), new NodeHealthPeriod("offline", null, dated.since(), dated.until()));
      case AuditedStateFact.CommunityDeclaration _ -> communities.add(dated);
      case AuditedStateFact.DeclaredService(var ips, var ports, var pods) ->
          services.merge(
              ServiceRecordSplitter.serviceOf(id),
              new Service(ServiceRecordSplitter.serviceOf(id), dated.since(), ips, ports, pods),
              FabricStatusBuilder::mergeParts);
    }
  }

  /**
   * Returns the status.
   *
   * @param allNames returns the names of all past nodes by id; called only if a name is missing
   */
  FabricStatus at(Instant moment, Supplier<Map<String, String>> allNames) {
    var byName = new ArrayList<>(nodes.values());
    byName.sort(FabricStatusBuilder::compareNames);
    for (int rank = 0; rank < byName.size(); rank++) {
      byName.get(rank).rank = rank;
    }

    var ranked = new ArrayList<SortableTunnel>(tunnels.size());
    tunnels.forEach((id, facts) -> addTunnel(id, facts, ranked));
    ranked.sort((a, b) -> Long.compare(a.rank(), b.rank()));
    var nodeList = new ArrayList<Node>(nodes.size());
    byName.forEach(node -> addNode(node, nodeList));
    boolean complete =
        communities.stream()
            .allMatch(each ->
                each.fact() instanceof AuditedStateFact.CommunityDeclaration(var members)
                    && members.stream().allMatch(id -> declared(id) != null));
    var removedNames = complete ? Map.<String, String>of() : allNames.get();
    return new FabricStatus(
        moment,
        fabric,
        fabricSince,
        nodeList,
        ranked.stream().map(SortableTunnel::tunnel).toList(),
        communities.stream()
            .flatMap(each -> community(each, removedNames, nodeList))
            .sorted(Comparator.comparing(Community::name))
            .toList(),
        List.copyOf(services.values()));
  }

  private static int compareNames(NodeFacts a, NodeFacts b) {
    int order = a.name.compareTo(b.name);
    return order != 0 ? order : a.id.compareTo(b.id);
  }

  private NodeFacts factsOfNode(String id) {
    return nodes.computeIfAbsent(id, NodeFacts::new);
  }

  private List<TimestampedFact> factsOfTunnel(String id) {
    return tunnels.computeIfAbsent(id, _ -> new ArrayList<>(2));
  }

  private @Nullable NodeFacts declared(String id) {
    var node = nodes.get(id);
    return node == null || node.declared == null ? null : node;
  }

  private void addNode(NodeFacts facts, List<Node> result) {
    var node = facts.declared;
    var addresses = facts.addresses;
    if (node != null) {
      result.add(
          new Node(
              node.name(),
              facts.id,
              facts.since,
              node.roles(),
              node.site(),
              node.zone(),
              node.region(),
              node.communities(),
              addresses == null ? null : addresses.fabricAddress(),
              addresses == null ? List.of() : addresses.podCidrs(),
              facts.problem,
              facts.version,
              facts.health,
              outages.get(node.name())));
    }
  }

  /**
   * Builds a tunnel's status from the reports of its two nodes. The tunnel is omitted unless both
   * nodes are currently declared. This filters out the tunnels of removed nodes, which never report
   * that their tunnels are gone, and tunnels to reported peers that never existed.
   */
  private void addTunnel(String id, List<TimestampedFact> facts, List<SortableTunnel> result) {
    int separator = id.indexOf('|');
    var a = separator < 0 ? null : declared(id.substring(0, separator));
    var b = declared(id.substring(separator + 1));
    if (a == null || b == null) {
      return;
    }
    var low = a.rank <= b.rank ? a : b;
    var high = low.equals(a) ? b : a;
    var ofLow = report(low, facts);
    var ofHigh = report(high, facts);
    var first = ofLow == null ? ofHigh : ofLow;
    var last = ofHigh == null ? ofLow : ofHigh;
    if (first == null || last == null) {
      return;
    }
    var one = first.end();
    var other = last.end();
    boolean failedFirst =
        one.cause() != null && (other.cause() == null || !other.since().isBefore(one.since()));
    var failed = failedFirst ? one : other;
    var since = one.since().isAfter(other.since()) ? since(last, first) : since(first, last);
    var tunnel =
        new Tunnel(
            low.name,
            high.name,
            one.state().compareTo(other.state()) <= 0 ? one.state() : other.state(),
            failed.cause() == null ? since : failed.since(),
            isBackbone(a, b),
            ofLow == null || ofHigh == null ? List.of(one) : List.of(one, other),
            failed.cause(),
            failed.until());
    result.add(new SortableTunnel(((long) low.rank << Integer.SIZE) | high.rank, tunnel));
  }

  /** Returns what a node has reported about a tunnel, or null if it has reported no path. */
  private static @Nullable TunnelEndReport report(NodeFacts node, List<TimestampedFact> facts) {
    TunnelEnd path = null;
    NodeHealthPeriod health = null;
    boolean undated = false;
    for (var dated : facts) {
      if (dated.fact() instanceof AuditedStateFact.ReportedTunnelState end
          && node.id.equals(end.reporter())) {
        path = new TunnelEnd(node.name, end.health(), end.detail(), dated.since(), null, null);
        undated = end.undated();
      } else if (dated.fact() instanceof AuditedStateFact.Health reported
          && node.id.equals(reported.reporter())) {
        health = period(dated, reported);
      }
    }
    return path == null ? null : new TunnelEndReport(withHealth(path, health), undated);
  }

  private static NodeHealthPeriod period(TimestampedFact dated, AuditedStateFact.Health fact) {
    var cause = fact.health() == HealthChange.Level.HEALTHY ? null : fact.cause();
    return new NodeHealthPeriod(fact.health().toString(), cause, dated.since(), dated.until());
  }

  /** Combines the path of a tunnel with the results of its probes. */
  private static TunnelEnd withHealth(TunnelEnd path, @Nullable NodeHealthPeriod health) {
    if (health == null) {
      return path;
    }
    if (health.cause() == null) {
      var since = Collections.max(List.of(path.since(), health.since()));
      return new TunnelEnd(path.reporter(), path.state(), path.detail(), since, null, null);
    }
    var state = TunnelHealth.valueOf(health.state().toUpperCase(Locale.ROOT));
    return new TunnelEnd(
        path.reporter(),
        Collections.min(List.of(path.state(), state)),
        path.detail(),
        health.since(),
        health.cause(),
        health.until());
  }

  /**
   * Returns the time of the tunnel's last state change, normally the time of the later report. If
   * that report merely confirms the state that the peer had already reported, returns the time of
   * the peer's report instead.
   */
  private static Instant since(TunnelEndReport earlier, TunnelEndReport later) {
    boolean confirms = later.undated() && later.end().state() == earlier.end().state();
    return (confirms ? earlier : later).end().since();
  }

  /**
   * Returns whether a tunnel is a backbone tunnel, which is used only for control traffic. That is
   * the case if one node lists the other as a backbone peer, neither node is a connector, and the
   * nodes share no Community.
   */
  private static boolean isBackbone(NodeFacts one, NodeFacts other) {
    var a = one.declared;
    var b = other.declared;
    return a != null
        && b != null
        && !one.connector
        && !other.connector
        && (a.backbone().contains(other.id) || b.backbone().contains(one.id))
        && Collections.disjoint(a.communities(), b.communities());
  }

  private Stream<Community> community(
      TimestampedFact dated, Map<String, String> removedNames, List<Node> all) {
    return dated.fact() instanceof AuditedStateFact.CommunityDeclaration(var members)
        ? Stream.of(
            new Community(
                dated.entity().id(),
                dated.since(),
                (members.isEmpty()
                        ? all.stream()
                            .filter(node -> node.communities().contains(dated.entity().id()))
                            .map(Node::name)
                        : members.stream().map(id -> removedNames.getOrDefault(id, name(id))))
                    .sorted()
                    .toList()))
        : Stream.of();
  }

  /**
   * Returns the name of the node with the given id ({@code cluster/uid}), or the id itself if no
   * such node is declared at the queried time.
   */
  private String name(String subject) {
    var node = nodes.get(subject);
    return node == null ? subject : node.name;
  }

  private static Service mergeParts(Service part, Service other) {
    var newer = part.since().isAfter(other.since()) ? part : other;
    return new Service(
        part.name(),
        newer.since(),
        newer.clusterIps(),
        Stream.concat(part.ports().stream(), other.ports().stream()).distinct().toList(),
        part.pods() + other.pods());
  }
}
