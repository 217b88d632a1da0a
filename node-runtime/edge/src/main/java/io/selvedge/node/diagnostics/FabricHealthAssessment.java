// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.node.diagnostics.HealthModelInputs.Trait.CONNECTOR;
import static io.selvedge.node.diagnostics.HealthModelInputs.Trait.EDGE;

import io.selvedge.model.Problem;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.diagnostics.HealthModelInputs.Trait;
import io.selvedge.node.diagnostics.NodeHealth.State;
import io.selvedge.node.diagnostics.NodeLivenessResolver.Contact;
import io.selvedge.node.diagnostics.NodeObservation.TunnelState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The working state of one evaluation by {@link HealthModel}: the valid observations, the problems
 * found so far, and the symptoms that no problem explains yet. Not thread-safe.
 */
final class FabricHealthAssessment {

  private static final int MAX_LISTED_NODES = 3;
  private static final int MAX_DETAILS = 12;

  /** A problem while its nodes and consequences are collected. */
  static final class Cause {
    final Problem problem;
    final SortedSet<String> nodes = new TreeSet<>();
    final SortedSet<String> affected = new TreeSet<>();
    final SortedSet<String> tunnels = new TreeSet<>();
    final Set<String> details;

    /** Whether the message needs no prefix with the names of the nodes. */
    boolean namesNodes;

    Cause(Problem problem) {
      this.problem = problem;
      this.details = new LinkedHashSet<>(problem.details());
    }

    String message() {
      return (namesNodes ? "" : listed(nodes) + ": ") + problem.message();
    }
  }

  final HealthModelInputs inputs;
  final SortedMap<String, HealthModelInputs.Node> nodes = new TreeMap<>();
  final Map<String, Contact> contacts = new HashMap<>();
  final List<String> connectors = new ArrayList<>();

  /** The valid observations. */
  final SortedMap<String, NodeObservation> observed = new TreeMap<>();

  /** The worse state of the two ends of each tunnel, by the names of both nodes in either order. */
  private final Map<String, Map<String, TunnelState>> tunnels = new HashMap<>();

  /** The peers to which each node has an unhealthy tunnel that no cause explains yet. */
  final SortedMap<String, SortedSet<String>> unexplained = new TreeMap<>();

  /**
   * Each node's description of a failed or relayed tunnel, by the names of the node and its peer.
   */
  final Map<List<String>, Problem> evidence = new HashMap<>();

  final Map<Problem, Cause> causes = new LinkedHashMap<>();

  /** The first error of each node, or the problem that hides the node. */
  final Map<String, Cause> mainCause = new HashMap<>();

  /** The problem of each node that explains the failures of its tunnels. */
  final Map<String, Cause> trafficCause = new HashMap<>();

  final Map<String, State> states = new HashMap<>();
  final Set<Problem> rejections;
  final Map<String, List<Problem>> rejectionsBySubject;

  FabricHealthAssessment(HealthModelInputs inputs) {
    this.inputs = inputs;
    this.rejections = new LinkedHashSet<>(inputs.rejections());
    this.rejectionsBySubject = rejections.stream().collect(Collectors.groupingBy(Problem::subject));
    inputs.nodes().forEach(node -> nodes.put(node.name(), node));
    var found = new NodeLivenessResolver(inputs, nodes);
    for (var node : nodes.keySet()) {
      contacts.put(node, found.of(node));
      if (is(node, CONNECTOR)) {
        connectors.add(node);
      }
      if (contacts.get(node) == Contact.CONNECTED) {
        observed.put(node, inputs.observations().get(node));
      }
    }
    observed.forEach((node, observation) -> {
      found
          .tunnels(node)
          .forEach((peer, state) -> {
            addTunnelEnd(node, peer, state);
            addTunnelEnd(peer, node, state);
          });
      for (var problem : observation.problems()) {
        if (NodeObservation.describesTunnel(problem)) {
          evidence.put(List.of(node, problem.subject().replace("nodes/", "")), problem);
        }
      }
    });
  }

  private void addTunnelEnd(String node, String peer, TunnelState state) {

    tunnels
        .computeIfAbsent(node, _ -> new HashMap<>())
        .merge(peer, state, BinaryOperator.minBy(Comparator.naturalOrder()));
    if (state != TunnelState.HEALTHY) {
      unexplained.computeIfAbsent(node, _ -> new TreeSet<>()).add(peer);
    }
  }

  /** Returns the problem of a connector if each has one and none reaches an edge, or else null. */
  @Nullable Cause causeOnAllConnectors() {
    boolean allFailed =
        connectors.stream()
            .allMatch(node ->
                trafficCause.containsKey(node)
                    && !reachesPeer(node, peer -> is(peer, EDGE))
                    && (observed.containsKey(node) || contacts.get(node) == Contact.OFFLINE));
    return allFailed && !connectors.isEmpty() ? trafficCause.get(connectors.getFirst()) : null;
  }

  boolean reachesPeer(String node, Predicate<String> selected) {
    return tunnelsOf(node).entrySet().stream()
        .anyMatch(each -> each.getValue().passesTraffic() && selected.test(each.getKey()));
  }

  Cause cause(Problem problem) {
    return causes.computeIfAbsent(problem, Cause::new);
  }

  Cause blame(String node, Problem problem) {
    var cause = cause(problem.withSubject(""));
    cause.nodes.add(node);
    return cause;
  }

  /** Makes a cause explain the state and the tunnels of a node. */
  Cause hide(String node, Cause cause) {
    mainCause.put(node, cause);
    trafficCause.put(node, cause);
    return cause;
  }

  FabricHealth result() {
    var problems =
        causes.values().stream()
            .map(this::finish)
            .sorted(Comparator.comparing(FabricProblem::severity))
            .toList();
    var errors = problems.stream().filter(FabricProblem::isError).toList();
    var state = errors.isEmpty() ? State.HEALTHY : State.DEGRADED;
    if (state == State.DEGRADED && errors.stream().allMatch(FabricProblem::isInconclusive)) {
      state = State.UNKNOWN;
    }
    var bySite = new TreeMap<String, List<String>>();
    nodes
        .values()
        .forEach(
            node -> bySite.computeIfAbsent(node.site(), _ -> new ArrayList<>()).add(node.name()));
    return new FabricHealth(
        state,
        nodes.keySet().stream().map(this::health).toList(),
        bySite.entrySet().stream().map(each -> site(each.getKey(), each.getValue())).toList(),
        problems,
        List.copyOf(rejections),
        List.of(),
        Map.of());
  }

  private FabricProblem finish(Cause cause) {
    var problem = cause.problem;
    cause.affected.removeAll(cause.nodes);
    // A failed tunnel lists all endpoints of its connector.
    int limit = NodeObservation.describesTunnel(problem) ? 3 * MAX_DETAILS : MAX_DETAILS;
    var details = new ArrayList<>(cause.details.stream().limit(limit).toList());
    if (!cause.affected.isEmpty()) {
      details.add("affected nodes: " + TextFormatting.abbreviate(cause.affected, MAX_DETAILS));
    }
    boolean hasSubject = !problem.subject().isEmpty() || cause.nodes.isEmpty();
    return new FabricProblem(
        problem.code(),
        problem.severity(),
        hasSubject ? problem.subject() : "nodes/" + cause.nodes.getFirst(),
        cause.message(),
        problem.fix(),
        details,
        List.copyOf(cause.nodes),
        List.copyOf(cause.affected),
        List.copyOf(cause.tunnels),
        cause.nodes.stream()
            .filter(node -> state(node) == State.OFFLINE)
            .flatMap(node -> Stream.ofNullable(inputs.outages().get(node)))
            .min(Comparator.naturalOrder())
            .orElse(null));
  }

  private NodeHealth health(String node) {
    var observation = observed.get(node);
    var cause = state(node) == State.HEALTHY ? null : mainCause.get(node);
    var peers =
        tunnelsOf(node).keySet().stream()
            .filter(peer -> observed.containsKey(node) && !isOutage(peer))
            .sorted()
            .toList();
    return new NodeHealth(
        node,
        state(node),
        cause == null ? "" : cause.nodes.contains(node) ? cause.problem.message() : cause.message(),
        version(node),
        observation != null,
        observation != null && observation.current(),
        List.copyOf(node(node).traits()),
        peers.size(),
        peers.stream().filter(peer -> tunnelState(node, peer) != TunnelState.HEALTHY).toList(),
        observation == null ? NodeObservation.Measurements.NONE : observation.measured());
  }

  /** Returns the version from a query, or else from the audit log or an earlier query. */
  private @Nullable String version(String node) {
    var observation = inputs.observations().get(node);
    var reported = observation == null ? null : observation.measured().version();
    return observation != null
            && observation.source() == NodeObservation.Source.QUERY
            && reported != null
        ? reported
        : inputs.versions().getOrDefault(node, reported);
  }

  private FabricHealth.Site site(String name, List<String> members) {
    var all = members.stream().map(this::state).toList();
    int absent =
        Collections.frequency(all, State.OFFLINE) + Collections.frequency(all, State.UNKNOWN);
    var health = Set.copyOf(all).size() == 1 ? all.getFirst() : State.DEGRADED;
    return new FabricHealth.Site(name, health, members.size() - absent, members);
  }

  /** Returns whether a node is offline for reasons of its own. */
  private boolean isOutage(String node) {
    var cause = mainCause.get(node);
    return state(node) == State.OFFLINE && cause != null && cause.nodes.contains(node);
  }

  State state(String node) {
    return states.getOrDefault(node, State.HEALTHY);
  }

  private Map<String, TunnelState> tunnelsOf(String node) {
    return tunnels.getOrDefault(node, Map.of());
  }

  TunnelState tunnelState(String node, String peer) {
    return tunnelsOf(node).getOrDefault(peer, TunnelState.UNKNOWN);
  }

  @Nullable Problem evidence(String node, String peer) {
    return evidence.get(List.of(node, peer));
  }

  @Nullable Problem problem(String node, String code) {
    var observation = observed.get(node);
    return observation == null
        ? null
        : observation.problems().stream()
            .filter(each -> each.code().equals(code))
            .findFirst()
            .orElse(null);
  }

  HealthModelInputs.Node node(String name) {
    return Objects.requireNonNull(nodes.get(name));
  }

  boolean is(String name, Trait trait) {
    return nodes.containsKey(name) && node(name).is(trait);
  }

  static String listed(Collection<String> names) {
    return TextFormatting.abbreviate(names, MAX_LISTED_NODES);
  }
}
