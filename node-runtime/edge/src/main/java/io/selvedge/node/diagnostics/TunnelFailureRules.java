// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.model.Problem.UNKNOWN_CAUSE;
import static io.selvedge.node.diagnostics.HealthModelInputs.Trait.CONNECTOR;
import static io.selvedge.node.diagnostics.HealthModelInputs.Trait.EDGE;

import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.FabricHealthAssessment.Cause;
import io.selvedge.node.diagnostics.NodeHealth.State;
import io.selvedge.node.diagnostics.NodeLivenessResolver.Contact;
import io.selvedge.node.diagnostics.NodeObservation.TunnelState;
import io.selvedge.node.status.LocalNodeHealth;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The rules of {@link HealthModel} that give each failed or relayed tunnel to one problem. */
record TunnelFailureRules(FabricHealthAssessment fabric) {

  /** Gives each failed tunnel to a known problem of its nodes, or of the relay between them. */
  void explainTunnels() {
    var relayCause =
        fabric.connectors.stream()
            .map(fabric.trafficCause::get)
            .filter(cause -> cause != null && cause.problem.message().contains("relayed traffic"))
            .findFirst()
            .orElse(fabric.causeOnAllConnectors());
    // An offline node comes first, because a fault on its peer may not affect this tunnel.
    for (var contact :
        List.of(Contact.OFFLINE, Contact.CONNECTED, Contact.THROUGH_PEER, Contact.UNRESPONSIVE)) {
      for (var node : List.copyOf(fabric.unexplained.keySet())) {
        var cause = fabric.trafficCause.get(node);
        if (cause != null && fabric.contacts.get(node) == contact) {
          assign(node, _ -> true, cause);
        }
      }
    }
    for (var node : List.copyOf(fabric.unexplained.keySet())) {
      if (relayCause != null && fabric.is(node, EDGE)) {
        assign(node, peer -> fabric.is(peer, EDGE), relayCause);
      }
    }
  }

  /** Blames the connectors that reach none of their edges, and then such other nodes. */
  void blameNodesWithoutWorkingTunnel() {
    for (var connector : fabric.connectors) {
      if (failedPeers(connector).size() > 1
          && !fabric.reachesPeer(connector, peer -> fabric.is(peer, EDGE))) {
        blameForTunnels(connector, describeTunnels(connector, failedPeers(connector)));
      }
    }
    explainTunnels();
    for (var node : byFailures(fabric.unexplained)) {
      var isolation = fabric.problem(node, LocalNodeHealth.ISOLATED);
      var peers = failedPeers(node);
      if (isolation != null && peers.stream().anyMatch(peer -> !fabric.is(peer, EDGE))) {
        blameForTunnels(
            node, isolation.withDefaultFix("check the uplink and the firewall of the site"));
      } else if (fabric.observed.containsKey(node)
          && peers.size() > 1
          && !fabric.reachesPeer(node, _ -> true)) {
        blameForTunnels(node, describeTunnels(node, peers));
      }
    }
  }

  private void blameForTunnels(String node, Problem problem) {
    var cause = fabric.blame(node, problem);
    cause.namesNodes = problem.code().equals(NodeObservation.TUNNEL);
    fabric.states.put(node, fabric.reachesPeer(node, _ -> true) ? State.DEGRADED : State.DOWN);
    assign(node, _ -> true, fabric.hide(node, cause));
  }

  /** Adds one problem for the failed tunnels that share a node, which is not blamed for them. */
  void groupRemainingTunnels() {
    for (var node : byFailures(fabric.unexplained)) {
      var peers = failedPeers(node);
      if (!peers.isEmpty()) {
        var cause = fabric.cause(describeTunnels(node, peers));
        cause.namesNodes = true;
        assign(node, peers::contains, cause);
      }
    }
    for (var node : List.copyOf(fabric.unexplained.keySet())) {
      var waiting = Problem.error("some tunnels have no probe results yet", "wait a few seconds");
      var cause = fabric.cause(waiting.withCode(LocalNodeHealth.STARTING));
      cause.namesNodes = true;
      assign(node, _ -> true, cause);
    }
  }

  private Problem describeTunnels(String node, List<String> peers) {
    var peer = peers.getFirst();
    var subject =
        peers.size() == 1
            ? "the tunnel between %s and %s is %s"
                .formatted(
                    node, peer, fabric.tunnelState(node, peer).isDown() ? "down" : "degraded")
            : "the tunnels between %s and %s fail"
                .formatted(node, FabricHealthAssessment.listed(peers));
    // A known cause is better than a symptom, and an edge knows more than its connector.
    var best =
        Stream.of(node, peer)
            .sorted(Comparator.comparing(end -> fabric.is(end, CONNECTOR)))
            .flatMap(end -> Stream.ofNullable(fabric.evidence(end, end.equals(node) ? peer : node)))
            .min(Comparator.comparing(each -> each.message().endsWith(UNKNOWN_CAUSE)))
            .filter(each -> peers.size() == 1 || !each.message().endsWith(UNKNOWN_CAUSE));
    return best.map(each -> each.withPrefix(subject + ": "))
        .orElse(Problem.symptom(subject))
        .withDefaultFix(whyNot(node, peer))
        .withSeverity(Problem.Severity.ERROR)
        .withCode(NodeObservation.TUNNEL)
        .withSubject(
            peers.size() == 1 ? "tunnels/" + FabricProblem.tunnel(node, peer) : "nodes/" + node);
  }

  private static String whyNot(String node, String peer) {
    return "run 'selvedge why-not %s %s'".formatted(node, peer);
  }

  /** Adds one warning for the tunnels that share a node, and have fallen back to the relay. */
  void groupRelayedTunnels() {
    fabric.evidence.forEach((ends, problem) -> {
      var node = ends.getFirst();
      var peer = ends.getLast();
      if (problem.code().equals(NodeObservation.RELAYED)
          && fabric.tunnelState(node, peer) == TunnelState.HEALTHY) {
        fabric.unexplained.computeIfAbsent(node, _ -> new TreeSet<>()).add(peer);
        fabric.unexplained.computeIfAbsent(peer, _ -> new TreeSet<>()).add(node);
      }
    });
    for (var node : List.copyOf(fabric.unexplained.keySet())) {
      var cause = fabric.trafficCause.get(node);
      if (cause != null) {
        assign(node, _ -> true, cause);
      }
    }
    for (var node : byFailures(fabric.unexplained)) {
      var peers = fabric.unexplained.get(node);
      if (peers != null) {
        var peer = peers.getFirst();
        var found =
            Objects.requireNonNullElse(fabric.evidence(node, peer), fabric.evidence(peer, node));
        var message =
            "traffic between %s and %s falls back to the relay"
                .formatted(node, FabricHealthAssessment.listed(peers));
        var warning = Problem.warning(message, found.fix());
        var cause = fabric.cause(warning.withCode(NodeObservation.RELAYED).aboutNode(node));
        cause.namesNodes = true;
        assign(node, _ -> true, cause);
      }
    }
  }

  /** Counts the unexplained tunnels from a node to some peers as consequences of a cause. */
  private void assign(String node, Predicate<String> selected, Cause cause) {
    var peers = fabric.unexplained.getOrDefault(node, Collections.emptySortedSet());
    for (var peer : peers.stream().filter(selected).toList()) {
      cause.tunnels.add(FabricProblem.tunnel(node, peer));
      for (var ends : List.of(List.of(node, peer), List.of(peer, node))) {
        var from = ends.getFirst();
        var to = ends.getLast();
        cause.affected.add(from);
        fabric.unexplained.computeIfPresent(
            from, (_, all) -> all.remove(to) && all.isEmpty() ? null : all);
        // With a known cause, the symptoms would only mislead.
        var symptom = fabric.evidence(from, to);
        if (symptom != null && NodeObservation.describesTunnel(cause.problem)) {
          cause.details.add("from %s to %s: %s".formatted(from, to, symptom.message()));
        }
      }
    }
  }

  /** Returns the peers whose tunnels are unexplained, and are known not to be healthy. */
  private List<String> failedPeers(String node) {
    return fabric.unexplained.getOrDefault(node, Collections.emptySortedSet()).stream()
        .filter(peer -> fabric.tunnelState(node, peer) != TunnelState.UNKNOWN)
        .toList();
  }

  private static List<String> byFailures(SortedMap<String, SortedSet<String>> peers) {
    return peers.entrySet().stream()
        .sorted(Comparator.comparingInt(each -> -each.getValue().size()))
        .map(Map.Entry::getKey)
        .toList();
  }
}
