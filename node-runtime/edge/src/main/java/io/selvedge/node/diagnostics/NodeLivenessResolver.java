// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.node.diagnostics.HealthModelInputs.Trait;
import io.selvedge.node.diagnostics.NodeObservation.Source;
import io.selvedge.node.diagnostics.NodeObservation.TunnelState;
import io.selvedge.node.status.LocalNodeHealth;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The first step of {@link HealthModel}, which decides which nodes are running, and thus whose
 * observations are valid. A node that is switched off cannot report, so its last report remains in
 * the audit log. Only a response or the probes of a running peer prove that a node runs.
 */
final class NodeLivenessResolver {

  /** The contact between the cloud and a node. */
  enum Contact {
    /** The node runs, and its observation is valid. */
    CONNECTED,
    /** No cloud node reaches this edge, but another edge does. */
    THROUGH_PEER,
    /** The node has no valid observation, but may be running. */
    UNRESPONSIVE,
    /** No path to the node works. */
    OFFLINE
  }

  private final HealthModelInputs inputs;
  private final Map<String, HealthModelInputs.Node> nodes;
  private final Set<String> running = new HashSet<>();
  private final Set<String> reachedByCloud = new HashSet<>();
  private final Set<String> reachedByEdge = new HashSet<>();

  /** The nodes to which a running node has a tunnel that is down. */
  private final Set<String> unreached = new HashSet<>();

  /** The number of each node's tunnels that are down, and worse than the node has reported. */
  private final Map<String, Integer> unnoticedFailures = new HashMap<>();

  /** The nodes that a connector reached before it stopped responding to queries. */
  private final Set<String> possiblyReached = new HashSet<>();

  private final Map<String, Map<String, TunnelState>> tunnels = new HashMap<>();

  NodeLivenessResolver(HealthModelInputs inputs, Map<String, HealthModelInputs.Node> nodes) {
    this.inputs = inputs;
    this.nodes = nodes;
    inputs
        .observations()
        .forEach((node, observed) -> {
          var credible = new HashMap<>(observed.tunnels());
          credible.entrySet().removeIf(each -> !isCredible(node, each.getKey(), each.getValue()));
          tunnels.put(node, credible);
        });
    nodes.keySet().stream()
        .filter(node -> !has(node, Source.NO_RESPONSE))
        .forEach(this::countUnnoticed);
    nodes.keySet().stream()
        .filter(node -> has(node, Source.QUERY) || isRunningConnector(node))
        .forEach(this::addRunning);

    for (var node : List.copyOf(reachedByCloud)) {
      if (has(node, Source.RECORD)) {
        addRunning(node);
      } else if (has(node, Source.NO_RESPONSE) && is(node, Trait.CONNECTOR)) {
        tunnels(node).keySet().stream()
            .filter(peer -> state(node, peer).passesTraffic())
            .forEach(possiblyReached::add);
      }
    }
  }

  /** An edge must not be able to report on other edges that are not its peers. */
  private boolean isCredible(String node, String peer, TunnelState state) {
    if (node.equals(peer)) {
      return false;
    }
    if (!is(node, Trait.EDGE) || !is(peer, Trait.EDGE)) {
      return true;
    }
    var other = inputs.observations().get(peer);
    if (other == null || other.tunnels().isEmpty()) {
      return !state.passesTraffic();
    }
    return other.tunnels().containsKey(node);
  }

  Contact of(String node) {
    if (running.contains(node)) {
      return Contact.CONNECTED;
    }
    if (reachedByCloud.contains(node)) {
      return Contact.UNRESPONSIVE;
    }
    if (has(node, Source.RECORD) && isBrokenButReporting(node)) {
      return Contact.CONNECTED;
    }
    if (reachedByEdge.contains(node)) {
      return is(node, Trait.EDGE) ? Contact.THROUGH_PEER : Contact.UNRESPONSIVE;
    }
    boolean isLostConnector = is(node, Trait.CONNECTOR) && unnoticedFailures.containsKey(node);
    if (isLostConnector
        || unreached.contains(node)
        || inputs.outages().containsKey(node)
        || is(node, Trait.SPARE)
        || is(node, Trait.NOT_JOINED)) {
      return possiblyReached.contains(node) ? Contact.UNRESPONSIVE : Contact.OFFLINE;
    }
    // A report is outdated if it shows working tunnels only to connectors that have stopped.
    var connectors = connectorsOf(node, TunnelState::passesTraffic);
    boolean isOutdated =
        !connectors.isEmpty()
            && connectors.stream()
                .noneMatch(each -> running.contains(each) || reachedByCloud.contains(each));
    return has(node, Source.RECORD) && !isOutdated ? Contact.CONNECTED : Contact.UNRESPONSIVE;
  }

  private void countUnnoticed(String node) {
    tunnels(node)
        .forEach((peer, state) -> {
          if (state.isDown() && state.compareTo(state(peer, node)) < 0) {
            unnoticedFailures.merge(peer, 1, Integer::sum);
          }
        });
  }

  /** A connector has stopped if its peers report more failures than it has working edges. */
  private boolean isRunningConnector(String node) {
    if (!is(node, Trait.CONNECTOR) || !has(node, Source.RECORD)) {
      return false;
    }
    long workingEdges =
        tunnels(node).keySet().stream()
            .filter(peer -> is(peer, Trait.EDGE) && state(node, peer).passesTraffic())
            .filter(peer -> !state(peer, node).isDown())
            .count();
    return unnoticedFailures.getOrDefault(node, 0) <= workingEdges;
  }

  private void addRunning(String node) {
    running.add(node);
    tunnels(node)
        .forEach((peer, state) -> {
          if (state.passesTraffic()) {
            (is(node, Trait.EDGE) ? reachedByEdge : reachedByCloud).add(peer);
          } else if (state.isDown()) {
            unreached.add(peer);
          }
        });
  }

  /**
   * Returns whether a node has itself reported the failure of its tunnels, and has either found the
   * cause or could still send reports.
   */
  private boolean isBrokenButReporting(String node) {
    boolean knowsCause =
        Objects.requireNonNull(inputs.observations().get(node)).problems().stream()
            .anyMatch(LocalNodeHealth::stopsTraffic);
    boolean canReport = !connectorsOf(node, TunnelState.DOWN::equals).isEmpty();
    return unreached.contains(node)
        && !unnoticedFailures.containsKey(node)
        && (knowsCause || canReport);
  }

  private List<String> connectorsOf(String node, Predicate<TunnelState> selected) {
    return tunnels(node).keySet().stream()
        .filter(peer -> is(peer, Trait.CONNECTOR) && selected.test(state(node, peer)))
        .toList();
  }

  private TunnelState state(String from, String to) {
    return tunnels(from).getOrDefault(to, TunnelState.HEALTHY);
  }

  /** Returns the credible states of a node's tunnels, by peer name. */
  Map<String, TunnelState> tunnels(String node) {
    return tunnels.getOrDefault(node, Map.of());
  }

  private boolean has(String node, Source source) {
    var observed = inputs.observations().get(node);
    return observed != null && observed.source() == source;
  }

  private boolean is(String name, Trait trait) {
    var node = nodes.get(name);
    return node != null && node.is(trait);
  }
}
