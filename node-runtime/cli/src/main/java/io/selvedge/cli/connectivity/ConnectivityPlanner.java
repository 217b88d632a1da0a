// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.connectivity;

import io.selvedge.cli.connectivity.ConnectivityCheckResult.Outcome;
import io.selvedge.cli.connectivity.ConnectivityTestInputs.TestNode;
import io.selvedge.cli.connectivity.ConnectivityTestPlan.TestedPath;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects one pair of nodes for each kind of path, and reuses nodes where possible. The number of
 * selected nodes therefore does not depend on the size of the cluster. This class performs no I/O.
 */
final class ConnectivityPlanner {
  static final int MAX_NAMED_NODES = 32;

  private record NodePair(TestNode first, TestNode second) {}

  private final ConnectivityTestInputs local;
  private final @Nullable ConnectivityTestInputs remote;
  private final Set<ConnectivityTestKind> tests;
  private final boolean restricted;
  private final List<TestNode> hosts;
  private final List<TestNode> edges;
  private final List<TestNode> cloud;
  private final Set<TestNode> selected = new HashSet<>();
  private final List<TestedPath> paths = new ArrayList<>();
  private final List<ConnectivityCheckResult> known = new ArrayList<>();

  private ConnectivityPlanner(
      ConnectivityTestInputs local,
      @Nullable ConnectivityTestInputs remote,
      Set<ConnectivityTestKind> tests,
      Set<String> nodes) {
    this.local = local;
    this.remote = remote;
    this.tests = tests;
    this.restricted = !nodes.isEmpty();
    this.hosts = filter(local.hosts(), host -> nodes.isEmpty() || nodes.contains(host.name()));
    this.edges = filter(hosts, TestNode::isEdge);
    this.cloud = filter(hosts, host -> !host.isEdge());
  }

  /**
   * Plans a test.
   *
   * @param remote a second cluster of the cluster set, or null
   * @param nodes the only nodes of the local cluster to use, each of which is tested; if empty, the
   *     planner selects the nodes
   */
  static ConnectivityTestPlan plan(
      ConnectivityTestInputs local,
      @Nullable ConnectivityTestInputs remote,
      Set<ConnectivityTestKind> tests,
      Set<String> nodes) {
    validate(local, remote, nodes);
    return new ConnectivityPlanner(local, remote, tests, nodes).coverAllKinds();
  }

  private static void validate(
      ConnectivityTestInputs local, @Nullable ConnectivityTestInputs remote, Set<String> nodes) {
    if (nodes.size() > MAX_NAMED_NODES) {
      throw CommandException.usage("--nodes accepts at most %d nodes".formatted(MAX_NAMED_NODES));
    }
    for (var name : nodes) {
      var obstacle = local.unavailable().get(name);
      if (obstacle != null) {
        throw new CommandException(
            ExitCode.UNREACHABLE,
            "the node %s cannot run test pods, because %s".formatted(name, obstacle));
      }
      if (local.hosts().stream().noneMatch(host -> host.name().equals(name))) {
        throw CommandException.notFound(
            "the fabric has no node %s; to list the nodes, run 'selvedge get nodes'"
                .formatted(name));
      }
    }
    if (remote != null
        && local.clusters().stream().noneMatch(peer -> peer.name().equals(remote.name()))) {
      throw CommandException.usage(
          "--remote-context selects %s, which is not another cluster in the cluster set of %s; see 'selvedge cluster list'"
              .formatted(remote.name(), local.name()));
    }
  }

  private ConnectivityTestPlan coverAllKinds() {
    var tunnels = pairsByTunnel();
    for (var kind : PodToPodPathKind.values()) {
      if (tests.stream().anyMatch(kind::supports)) {
        candidates(kind, tunnels)
            .min(Comparator.comparingInt(this::cost))
            .ifPresentOrElse(pair -> add(kind, pair), () -> skip(kind));
      }
    }
    if (restricted) {
      for (var host : hosts) {
        var peer = selectedPeer(host);
        if (paths.stream().noneMatch(path -> isAllowedFrom(path, host))) {
          add(kindBetween(peer, host, tunnels), new NodePair(peer, host));
        }
      }
    }
    if (!restricted && edges.isEmpty() && !local.unavailableEdges().isEmpty()) {
      failWithoutEdges(local.unavailableEdges().getFirst());
    }
    if (tests.contains(ConnectivityTestKind.POD)) {
      local.clusters().forEach(this::reportConnectorPath);
    }
    paths.sort(Comparator.comparing(TestedPath::kind));
    return new ConnectivityTestPlan(paths, known);
  }

  /** Prevents the checks between cloud pods from passing a fabric whose edges are all down. */
  private void failWithoutEdges(String edge) {
    var message =
        "no edge can run test pods; %s cannot, because %s"
            .formatted(edge, local.unavailable().get(edge));
    for (var test : tests) {
      if (PodToPodPathKind.CONNECTOR_EDGE.supports(test)) {
        known.add(
            new ConnectivityCheckResult(
                test,
                PodToPodPathKind.CONNECTOR_EDGE,
                connectorName(),
                edge,
                "test pods",
                Outcome.FAILED,
                message));
      }
    }
  }

  private static boolean isAllowedFrom(TestedPath path, TestNode host) {
    return path.from().equals(host) && !path.to().equals(host) && !path.kind().isForbidden();
  }

  private Stream<NodePair> candidates(
      PodToPodPathKind kind, Map<PodToPodPathKind, Set<NodePair>> tunnels) {
    var open = filter(edges, edge -> !edge.isolated());
    var gateways = filter(cloud, this::reachesEdges);
    return switch (kind) {
      case SAME_EDGE -> edges.stream().map(edge -> new NodePair(edge, edge));
      case SAME_CLOUD_NODE -> cloud.stream().map(node -> new NodePair(node, node));
      case CLOUD_CLOUD -> product(cloud, cloud);
      case CONNECTOR_EDGE -> product(filter(gateways, TestNode::isConnector), open);
      case AGENT_EDGE -> product(filter(gateways, node -> !node.isConnector()), open);
      case TCP_FALLBACK -> product(gateways, filter(open, TestNode::usesTcp));
      case LAN, DIRECT, RELAYED, UNHEALTHY_TUNNEL -> tunnels.getOrDefault(kind, Set.of()).stream();
      case ISOLATED_EDGE -> product(cloud, filter(edges, TestNode::isolated));
      case NO_COMMUNITY -> firstPair(edges, edges, false);
      case CROSS_CLUSTER, CROSS_CLUSTER_NO_COMMUNITY ->
          remote == null
              ? Stream.empty()
              : firstPair(
                  communityMembers(hosts), communityMembers(remote.hosts()), !kind.isForbidden());
    };
  }

  /** Returns the nodes that a shared Community can name. Cloud agents follow the connectors. */
  private static List<TestNode> communityMembers(List<TestNode> all) {
    return filter(all, host -> host.isEdge() || host.isConnector());
  }

  /** Returns false for connectors whose own pods reach only the edges that prefer them. */
  private boolean reachesEdges(TestNode node) {
    return !node.isConnector() || local.connectors() < 2 || !local.cloudCni().equals("calico");
  }

  /** Pairs the best node of the first list with every other node of the second list. */
  private Stream<NodePair> product(List<TestNode> first, List<TestNode> second) {
    return selectedFirst(first).stream()
        .limit(1)
        .flatMap(one ->
            second.stream()
                .filter(other -> !other.equals(one))
                .map(other -> new NodePair(one, other)));
  }

  /** Finds two nodes that do or do not share a Community. Equal memberships are tried once. */
  private Stream<NodePair> firstPair(List<TestNode> first, List<TestNode> second, boolean sharing) {
    var others = selectedFirst(second);
    var tried = new HashSet<Set<String>>();
    for (var one : selectedFirst(first)) {
      if (tried.add(one.communities())) {
        for (var other : others) {
          if (one.sharesCommunity(other) == sharing && !one.equals(other)) {
            return Stream.of(new NodePair(one, other));
          }
        }
      }
    }
    return Stream.empty();
  }

  /** Groups the pairs of nodes that may communicate by the state of their tunnel. */
  private Map<PodToPodPathKind, Set<NodePair>> pairsByTunnel() {
    var byName = hosts.stream().collect(Collectors.toMap(TestNode::name, host -> host));
    var pairs = new HashMap<PodToPodPathKind, Set<NodePair>>();
    var reported = new HashSet<Set<String>>();
    for (var tunnel : local.tunnels()) {
      var low = byName.get(tunnel.low());
      var high = byName.get(tunnel.high());
      if (low == null || high == null || !isAllowed(low, high)) {
        continue;
      }
      reported.add(Set.of(low.name(), high.name()));
      boolean lan = tunnel.onLan() || low.site().equals(high.site());
      var kind =
          switch (tunnel.state()) {
            case "established" -> lan ? PodToPodPathKind.LAN : PodToPodPathKind.DIRECT;
            case "relayed" -> PodToPodPathKind.RELAYED;
            default -> PodToPodPathKind.UNHEALTHY_TUNNEL;
          };
      if (kind == PodToPodPathKind.UNHEALTHY_TUNNEL || (low.isEdge() && high.isEdge())) {
        pairs.computeIfAbsent(kind, _ -> new LinkedHashSet<>()).add(new NodePair(low, high));
      }
    }
    // Members of a Community without a reported tunnel must not look like an absent path.
    var previousMember = new HashMap<String, TestNode>();
    for (var edge : edges) {
      for (var community : edge.communities()) {
        var previous = previousMember.put(community, edge);
        if (previous != null && !reported.contains(Set.of(previous.name(), edge.name()))) {
          pairs
              .computeIfAbsent(PodToPodPathKind.UNHEALTHY_TUNNEL, _ -> new LinkedHashSet<>())
              .add(new NodePair(previous, edge));
        }
      }
    }
    return pairs;
  }

  private boolean isAllowed(TestNode one, TestNode other) {
    if (one.equals(other)) {
      return false;
    }
    if (one.isEdge() == other.isEdge()) {
      return !one.isEdge() || one.sharesCommunity(other);
    }
    return !one.isolated() && !other.isolated() && reachesEdges(one.isEdge() ? other : one);
  }

  /** Returns a node that may communicate with the given node, or else that node itself. */
  private TestNode selectedPeer(TestNode host) {
    if (!host.cluster().equals(local.name())) {
      return host;
    }
    var allowed = selectedFirst(filter(hosts, other -> isAllowed(host, other)));
    return allowed.stream()
        .filter(other -> other.isEdge() != host.isEdge())
        .findFirst()
        .orElse(allowed.isEmpty() ? host : allowed.getFirst());
  }

  private static PodToPodPathKind kindBetween(
      TestNode peer, TestNode host, Map<PodToPodPathKind, Set<NodePair>> tunnels) {
    if (peer.equals(host)) {
      return host.isEdge() ? PodToPodPathKind.SAME_EDGE : PodToPodPathKind.SAME_CLOUD_NODE;
    }
    if (peer.isEdge() != host.isEdge()) {
      return peer.isConnector() || host.isConnector()
          ? PodToPodPathKind.CONNECTOR_EDGE
          : PodToPodPathKind.AGENT_EDGE;
    }
    var both = Set.of(new NodePair(peer, host), new NodePair(host, peer));
    return Stream.of(PodToPodPathKind.LAN, PodToPodPathKind.DIRECT, PodToPodPathKind.RELAYED)
        .filter(kind -> !Collections.disjoint(tunnels.getOrDefault(kind, Set.of()), both))
        .findFirst()
        .orElse(host.isEdge() ? PodToPodPathKind.UNHEALTHY_TUNNEL : PodToPodPathKind.CLOUD_CLOUD);
  }

  /** Prefers selected nodes, and leaves edges with a TCP tunnel to their own kind of path. */
  private int cost(NodePair pair) {
    return Stream.of(pair.first(), pair.second())
        .mapToInt(host -> (selected.contains(host) ? 0 : 1) + (host.usesTcp() ? 3 : 0))
        .sum();
  }

  private List<TestNode> selectedFirst(List<TestNode> all) {
    return all.stream()
        .sorted(
            Comparator.comparing((TestNode host) -> !selected.contains(host))
                .thenComparing(host -> !host.isConnector()))
        .toList();
  }

  private void add(PodToPodPathKind kind, NodePair pair) {
    addDirection(kind, pair.first(), pair.second());
    addDirection(kind, pair.second(), pair.first());
  }

  private void addDirection(PodToPodPathKind kind, TestNode from, TestNode to) {
    var supported = EnumSet.copyOf(tests);
    supported.removeIf(test -> !kind.supports(test));
    var obstacle = local.policyObstacle(to);
    if (!obstacle.isEmpty() && supported.remove(ConnectivityTestKind.POLICY)) {
      var skipped =
          new ConnectivityCheckResult(
              ConnectivityTestKind.POLICY,
              kind,
              from.label(),
              to.label(),
              "",
              Outcome.SKIPPED,
              obstacle);
      if (!known.contains(skipped)) {
        known.add(skipped);
      }
    }
    var path =
        kind.isForbidden()
            ? new TestedPath(kind, from, to, supported, selectedPeer(from), selectedPeer(to))
            : new TestedPath(kind, from, to, supported, from, to);
    if (!supported.isEmpty() && !paths.contains(path)) {
      paths.add(path);
      selected.addAll(path.hosts());
    }
  }

  private void skip(PodToPodPathKind kind) {
    var reason = kind.absence();
    if (kind.crossesClusters() && remote == null) {
      reason =
          local.clusters().isEmpty()
              ? "the cluster is not in a cluster set"
              : "pods in another cluster are tested only with --remote-context";
    } else if (kind == PodToPodPathKind.CONNECTOR_EDGE
        && !cloud.stream().allMatch(this::reachesEdges)) {
      reason = "with Calico and several connectors, a connector's pods do not reach every edge";
    } else if (restricted || !local.unavailable().isEmpty()) {
      reason =
          (restricted ? "among the nodes in --nodes, " : "among the available nodes, ") + reason;
    }
    for (var test : tests) {
      if (kind.supports(test)) {
        known.add(new ConnectivityCheckResult(test, kind, "", "", "", Outcome.SKIPPED, reason));
      }
    }
  }

  /**
   * Reports the result of the connectors' own probes, which needs no access to the other cluster.
   */
  private void reportConnectorPath(ConnectivityTestInputs.RemoteCluster peer) {
    var outcome =
        switch (peer.state()) {
          case "direct", "relayed" -> Outcome.PASSED;
          case "unused" -> Outcome.SKIPPED;
          default -> Outcome.FAILED;
        };
    var message =
        outcome == Outcome.SKIPPED
            ? "no Community is shared with " + peer.name()
            : "the connectors report the path as %s%s"
                .formatted(peer.state(), peer.problem().isEmpty() ? "" : ": " + peer.problem());
    known.add(
        new ConnectivityCheckResult(
            ConnectivityTestKind.POD,
            PodToPodPathKind.CROSS_CLUSTER,
            connectorName(),
            peer.name() + ".connector",
            "tunnel between the connectors",
            outcome,
            message));
  }

  private String connectorName() {
    var connectors = filter(local.hosts(), TestNode::isConnector);
    return connectors.isEmpty() ? local.name() + ".connector" : connectors.getFirst().name();
  }

  private static List<TestNode> filter(List<TestNode> all, Predicate<TestNode> condition) {
    return all.stream().filter(condition).toList();
  }
}
