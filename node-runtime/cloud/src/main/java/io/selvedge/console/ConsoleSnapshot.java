// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.actors.audit.TunnelHealth;
import io.selvedge.api.FabricStatusWithHealth;
import io.selvedge.model.Intent;
import io.selvedge.model.NodeRole;
import io.selvedge.node.diagnostics.NodeHealth;
import io.selvedge.node.diagnostics.NodeStatistics;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The nodes, tunnels and partitions of the fabric at one time, with their sums by site. Immutable,
 * and computed without I/O. The records are written to JSON as they are.
 */
final class ConsoleSnapshot {
  static final String CLOUD_SITE = "(cloud)";
  static final String NO_SITE = "(no site)";

  private static final int MAX_PARTITION_NAMES = 50;

  /** The state of a tunnel, from worst to best. */
  enum TunnelState {
    LOST,
    DEGRADED,
    PENDING,
    UNKNOWN,
    RELAYED,
    DIRECT;

    static TunnelState of(TunnelHealth health) {
      return switch (health) {
        case REFUSED, LOST, DOWN -> LOST;
        case PLANNED -> PENDING;
        case DEGRADED -> DEGRADED;
        case UNKNOWN -> UNKNOWN;
        case RELAYED -> RELAYED;
        case ESTABLISHED -> DIRECT;
      };
    }
  }

  /**
   * A node as the console shows it.
   *
   * @param uplink the state of the node's best tunnel to a connector, or null if it has none
   * @param partition the id of the node's partition, or null
   * @param expectedOffline whether the node is offline, and has the label that makes this normal
   * @param statistics null for a past time
   */
  record NodeRow(
      String name,
      String site,
      String zone,
      String region,
      List<String> roles,
      NodeHealth.State state,
      @Nullable String cause,
      @Nullable String version,
      Instant since,
      @Nullable Instant lastSeen,
      @Nullable String fabricAddress,
      List<String> podCidrs,
      List<String> communities,
      Map<TunnelState, Integer> tunnels,
      @Nullable TunnelState uplink,
      @Nullable String partition,
      boolean expectedOffline,
      @Nullable NodeStatistics statistics) {}

  /**
   * A tunnel as the console shows it.
   *
   * @param reported the last reported state, which differs if both nodes are offline
   */
  record TunnelRow(
      String a,
      String b,
      String aSite,
      String bSite,
      TunnelState state,
      TunnelState reported,
      Instant since,
      @Nullable String cause,
      boolean backbone,
      List<TunnelEndRow> ends) {}

  record TunnelEndRow(
      String node, TunnelState state, String detail, Instant since, @Nullable String cause) {
    static TunnelEndRow of(FabricStatus.TunnelEnd end) {
      return new TunnelEndRow(
          end.reporter(), TunnelState.of(end.state()), end.detail(), end.since(), end.cause());
    }
  }

  /**
   * A group of nodes that have tunnels to each other but not to a connector.
   *
   * @param confirmed whether the nodes have reported on this period; if not, their tunnels are
   *     known only from the reports that they sent before the cloud lost contact
   */
  record NetworkPartitionRow(
      String id,
      List<String> nodes,
      int nodeCount,
      List<String> sites,
      Instant since,
      boolean confirmed) {}

  /**
   * The sums of a site.
   *
   * @param tunnels the tunnels between the site's nodes
   * @param uplinks the tunnels to connectors in other sites
   */
  record SiteRow(
      String name,
      String region,
      boolean cloud,
      int nodeCount,
      Map<NodeHealth.State, Integer> nodes,
      Map<TunnelState, Integer> tunnels,
      Map<TunnelState, Integer> uplinks,
      int expectedOffline) {}

  /** The sum of the tunnels between two sites. */
  record InterSiteTunnelTotals(String a, String b, Map<TunnelState, Integer> tunnels) {
    TunnelState worst() {
      return Stream.of(TunnelState.values())
          .filter(state -> tunnels.getOrDefault(state, 0) > 0)
          .findFirst()
          .orElse(TunnelState.DIRECT);
    }
  }

  /** The facts that the audit log lacks. For a past time, only the present labels are known. */
  record LiveFacts(
      Map<String, Instant> lastSeen,
      Map<String, NodeStatistics> statistics,
      @Nullable Intent intent) {}

  /** Collects the facts about one node while the snapshot is computed. */
  private static final class NodeRowBuilder {
    private final FabricStatus.Node node;
    private final String site;
    private final SiteTotalsCollector sums;
    private final boolean connector;
    private final List<TunnelRow> tunnels = new ArrayList<>();
    private final List<NodeRowBuilder> neighbors = new ArrayList<>();
    private final FabricStatus.NodeHealthPeriod period;
    private final NodeHealth.State state;
    private final boolean expectedOffline;
    private final @Nullable String version;
    private @Nullable TunnelState uplink;
    private boolean reportedLostUplink;
    private @Nullable String partition;

    NodeRowBuilder(
        FabricStatus.Node node,
        FabricStatusWithHealth evaluated,
        @Nullable Intent intent,
        Map<String, SiteTotalsCollector> sites) {
      this.node = node;
      var label = intent == null ? null : intent.labels(node.name()).get(Intent.NodeIntent.SITE);
      boolean hasSite = !node.site().equals(node.name()) || node.site().equals(label);
      this.sums =
          sites.computeIfAbsent(
              hasSite ? node.site() : isEdge() ? NO_SITE : CLOUD_SITE,
              name -> new SiteTotalsCollector(name, node.region()));
      this.site = sums.name();
      this.connector = node.roles().contains(NodeRole.CONNECTOR.toString());
      this.period = evaluated.period(node);
      this.version = evaluated.version(node.name());
      var health = evaluated.node(node.name());
      this.state = health == null ? NodeHealth.State.UNKNOWN : health.state();
      this.expectedOffline = health != null && health.isExpectedOffline();
    }

    boolean isEdge() {
      return node.roles().contains(NodeRole.EDGE.toString());
    }

    /** Returns whether the node is offline, and has not reported on this period afterwards. */
    boolean isUnobserved() {
      return isOffline() && !reportedLostUplink;
    }

    boolean isOffline() {
      return state == NodeHealth.State.OFFLINE;
    }

    void addUplink(FabricStatus.Tunnel tunnel) {
      var found = TunnelState.of(tunnel.state());
      uplink = uplink == null || found.compareTo(uplink) > 0 ? found : uplink;
      if (found == TunnelState.LOST) {

        reportedLostUplink |=
            tunnel.ends().stream()
                .anyMatch(end ->
                    end.reporter().equals(node.name()) && TunnelState.of(end.state()) == found);
      }
    }

    NodeRow row(LiveFacts contact) {
      var counts = zeros(TunnelState.class);
      tunnels.forEach(tunnel -> counts.merge(tunnel.state(), 1, Integer::sum));
      var seen = contact.lastSeen().get(node.name());

      return new NodeRow(
          node.name(),
          site,
          node.zone(),
          node.region(),
          node.roles(),
          state,
          period.cause(),
          version,
          period.since(),
          seen == null && isOffline() ? period.since() : seen,
          node.fabricAddress(),
          node.podCidrs(),
          node.communities(),
          counts,
          uplink,
          partition,
          expectedOffline,
          contact.statistics().get(node.name()));
    }
  }

  private final FabricStatus status;
  private final Map<String, NodeRowBuilder> drafts = new LinkedHashMap<>();
  private final Map<String, NodeRow> nodes = new LinkedHashMap<>();
  private final List<TunnelRow> tunnels = new ArrayList<>();
  private final List<NetworkPartitionRow> partitions = new ArrayList<>();
  private final List<SiteRow> sites = new ArrayList<>();
  private final List<InterSiteTunnelTotals> links = new ArrayList<>();

  ConsoleSnapshot(FabricStatusWithHealth evaluated, LiveFacts contact) {
    this.status = evaluated.status();
    var sums = new HashMap<String, SiteTotalsCollector>();
    status
        .nodes()
        .forEach(node ->
            drafts.put(node.name(), new NodeRowBuilder(node, evaluated, contact.intent(), sums)));
    for (var tunnel : status.tunnels()) {
      var a = draft(tunnel.low());
      var b = draft(tunnel.high());
      if (b.connector) {
        a.addUplink(tunnel);
      }
      if (a.connector) {
        b.addUplink(tunnel);
      }
    }
    evaluated.tunnels().forEach(this::addTunnel);
    tunnels.sort(Comparator.comparing(TunnelRow::state));
    drafts.values().forEach(this::findPartition);
    drafts.forEach((name, draft) -> {
      var row = draft.row(contact);
      nodes.put(name, row);
      draft.sums.addNode(row, draft.isEdge());
    });
    sums.values().forEach(site -> sites.add(site.row()));
    sites.sort(Comparator.comparing((SiteRow site) -> !site.cloud()).thenComparing(SiteRow::name));
    var byState = new EnumMap<TunnelState, List<InterSiteTunnelTotals>>(TunnelState.class);
    sums.values().stream()
        .flatMap(SiteTotalsCollector::links)
        .sorted(
            Comparator.comparing(InterSiteTunnelTotals::a).thenComparing(InterSiteTunnelTotals::b))
        .forEach(link -> byState.computeIfAbsent(link.worst(), _ -> new ArrayList<>()).add(link));
    byState.values().forEach(links::addAll);
  }

  FabricStatus status() {
    return status;
  }

  /** Returns all nodes, sorted by name. */
  Collection<NodeRow> nodes() {
    return nodes.values();
  }

  @Nullable NodeRow node(String name) {
    return nodes.get(name);
  }

  /** Returns all tunnels, worst first. */
  List<TunnelRow> tunnels() {
    return tunnels;
  }

  /** Returns the tunnels of a node, worst first. */
  List<TunnelRow> tunnelsOf(String node) {
    var draft = drafts.get(node);
    return draft == null
        ? List.of()
        : draft.tunnels.stream().sorted(Comparator.comparing(TunnelRow::state)).toList();
  }

  Optional<TunnelRow> tunnel(String one, String other) {
    return tunnelsOf(one).stream()
        .filter(each -> (each.a().equals(one) ? each.b() : each.a()).equals(other))
        .findAny();
  }

  List<NetworkPartitionRow> partitions() {
    return partitions;
  }

  /** Returns all sites by name, with the cloud's sites first. */
  List<SiteRow> sites() {
    return sites;
  }

  /** Returns the links between sites, worst first. */
  List<InterSiteTunnelTotals> links() {
    return links;
  }

  /** Counts the items in each state, including the states that no item has. */
  static <T, S extends Enum<S>> Map<S, Integer> count(
      Collection<T> items, Function<T, S> state, Class<S> type) {
    var counts = zeros(type);
    items.forEach(item -> counts.merge(state.apply(item), 1, Integer::sum));
    return counts;
  }

  static <S extends Enum<S>> Map<S, Integer> zeros(Class<S> type) {
    var counts = new EnumMap<S, Integer>(type);
    for (var state : type.getEnumConstants()) {
      counts.put(state, 0);
    }
    return counts;
  }

  private NodeRowBuilder draft(String name) {
    return Objects.requireNonNull(drafts.get(name));
  }

  private void addTunnel(FabricStatus.Tunnel tunnel) {
    var a = draft(tunnel.low());
    var b = draft(tunnel.high());
    var reported = TunnelState.of(tunnel.state());
    boolean unobserved = a.isUnobserved() && b.isUnobserved();
    var row =
        new TunnelRow(
            tunnel.low(),
            tunnel.high(),
            a.site,
            b.site,
            unobserved ? TunnelState.UNKNOWN : reported,
            reported,
            tunnel.since(),
            tunnel.cause(),
            tunnel.backbone(),
            tunnel.ends().stream().map(TunnelEndRow::of).toList());
    tunnels.add(row);
    a.tunnels.add(row);
    b.tunnels.add(row);
    if (a.sums.equals(b.sums)) {
      a.sums.addInnerTunnel(row.state());
    } else {
      a.sums.addTunnelTo(b.site, b.connector, row.state());
      b.sums.addTunnelTo(a.site, a.connector, row.state());
    }
    // A relayed tunnel needs a connector, so it does not hold a partition together.
    if (reported == TunnelState.DIRECT && a.isOffline() && b.isOffline()) {
      a.neighbors.add(b);
      b.neighbors.add(a);
    }
  }

  /** Adds the partition that contains a node, unless there is none or it is already known. */
  private void findPartition(NodeRowBuilder first) {
    if (first.partition != null || first.neighbors.isEmpty()) {
      return;
    }
    var id = first.node.name();
    var members = new ArrayList<>(List.of(first));
    first.partition = id;
    for (int next = 0; next < members.size(); next++) {
      for (var neighbor : members.get(next).neighbors) {
        if (neighbor.partition == null) {
          neighbor.partition = id;
          members.add(neighbor);
        }
      }
    }
    partitions.add(
        new NetworkPartitionRow(
            id,
            members.stream()
                .map(each -> each.node.name())
                .sorted()
                .limit(MAX_PARTITION_NAMES)
                .toList(),
            members.size(),
            members.stream().map(each -> each.site).distinct().sorted().toList(),
            members.stream()
                .map(each -> each.period.since())
                .max(Comparator.naturalOrder())
                .orElseThrow(),
            members.stream().noneMatch(NodeRowBuilder::isUnobserved)));
  }
}
