// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.driver.nft.FirewallDropLog;
import io.selvedge.node.status.LocalNodeHealth;
import io.selvedge.node.status.LocalNodeHealth.Reason;
import io.selvedge.paths.PathHealth;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Attributes unhealthy tunnels to nodes, so that one broken node does not make its peers unhealthy.
 *
 * <p>A tunnel is explained if one of its nodes does not respond or has found the cause on its own
 * host, or if both nodes are isolated. Of the remaining tunnels, the node that has the most is the
 * culprit, and the rule is repeated for the other tunnels. A node that falsely reports many peers
 * thus blames only itself.
 */
final class FaultyNodeFinder {
  private final Map<String, NodeCheckResult> responding = new HashMap<>();
  private final Set<String> connectors;

  /** The peers to which each node has an unhealthy tunnel that is not explained yet. */
  private final Map<String, Set<String>> unexplained = new HashMap<>();

  /** The unhealthy tunnels that are attributed to each node, by peer name. */
  private final Map<String, Set<String>> blamed = new HashMap<>();

  /**
   * Evaluates the results of one poll.
   *
   * @param connectors the names of the connectors
   */
  FaultyNodeFinder(Collection<NodeCheckResult> results, Set<String> connectors) {
    this.connectors = connectors;
    results.stream()
        .filter(NodeCheckResult::responded)
        .forEach(result -> responding.put(result.node(), result));
    for (var result : responding.values()) {
      for (var peer : result.unresponsive()) {
        if (responding.containsKey(peer)
            && !blocks(peer)
            && !blocks(result.node())
            && !(isIsolated(peer) && isIsolated(result.node()))) {
          unexplained.computeIfAbsent(result.node(), _ -> new TreeSet<>()).add(peer);
          unexplained.computeIfAbsent(peer, _ -> new TreeSet<>()).add(result.node());
        }
      }
    }
    Comparator<String> byEvidence =
        Comparator.<String>comparingInt(node -> peers(node).size())
            .thenComparingInt(this::tieBreaker);
    while (!unexplained.isEmpty()) {
      var worst = Collections.max(unexplained.keySet(), byEvidence);
      var culprits =
          unexplained.keySet().stream()
              .filter(node -> byEvidence.compare(node, worst) == 0)
              .toList();
      culprits.forEach(node -> blamed.put(node, new TreeSet<>(peers(node))));
      for (var node : culprits) {
        var peers = Objects.requireNonNull(unexplained.remove(node));
        peers.stream().filter(unexplained::containsKey).forEach(peer -> peers(peer).remove(node));
      }
      unexplained.values().removeIf(Set::isEmpty);
    }
  }

  /** Returns a node's result after the unhealthy tunnels have been attributed. */
  NodeCheckResult attribute(NodeCheckResult result) {
    if (result.reason() == Reason.ISOLATED && hasFailedConnector(result)) {
      return result.withHealth(PathHealth.HEALTHY, Reason.NONE, "");
    }
    if (result.health() != PathHealth.HEALTHY) {
      return result;
    }
    var peers = blamed.get(result.node());
    if (peers == null) {
      // A cloud agent that reaches no edge is broken, unless a connector explains the
      // failure.
      return result
          .fault(LocalNodeHealth.EDGES_FAULT)
          .filter(_ -> respondingConnectors().noneMatch(this::explainsEdgesFault))
          .map(fault -> result.withHealth(PathHealth.DEGRADED, Reason.FAULT, fault.toString()))
          .orElse(result);
    }
    if (result.healthWithPeers() == PathHealth.UNKNOWN) {
      return result.withHealth(PathHealth.UNKNOWN, Reason.NONE, "");
    }
    return result.withHealth(
        result.healthWithPeers() == PathHealth.DOWN ? PathHealth.DOWN : PathHealth.DEGRADED,
        Reason.TUNNELS,
        "pod traffic fails on %d of its tunnels; run 'selvedge why-not %s %s'"
            .formatted(peers.size(), result.node(), peers.iterator().next()));
  }

  private boolean explainsEdgesFault(NodeCheckResult connector) {
    return connector.fault(FirewallDropLog.FAULT).isPresent()
        || connector.unresponsive().stream().anyMatch(responding::containsKey);
  }

  private Stream<NodeCheckResult> respondingConnectors() {
    return connectors.stream().flatMap(name -> Stream.ofNullable(responding.get(name)));
  }

  private boolean hasFailedConnector(NodeCheckResult result) {
    return !blamed.containsKey(result.node())
        && result.unresponsive().stream()
            .filter(connectors::contains)
            .anyMatch(peer -> blocks(peer) || blamed.containsKey(peer));
  }

  private boolean isIsolated(String node) {
    var result = responding.get(node);
    return result != null && result.reason() == Reason.ISOLATED;
  }

  private boolean blocks(String node) {
    var result = responding.get(node);
    return result != null && result.reason() == Reason.BLOCKED;
  }

  private Set<String> peers(String node) {
    return unexplained.getOrDefault(node, Set.of());
  }

  /**
   * Ranks nodes that have the same number of unexplained tunnels. A node with a fault comes first.
   * An edge that reports failures comes before an edge that does not, so that one false report
   * cannot blame another node. A connector comes last, unless it reaches none of several peers.
   */
  private int tieBreaker(String node) {
    var result = Objects.requireNonNull(responding.get(node));
    if (result.reason() == Reason.FAULT) {
      return 3;
    }
    if (!connectors.contains(node)) {
      return result.unresponsive().isEmpty() ? 0 : 1;
    }
    return result.healthy() == 0 && peers(node).size() > 1 ? 2 : -1;
  }
}
