// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.testing;

import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.diagnostics.HealthModel;
import io.selvedge.node.diagnostics.HealthModelInputs;
import io.selvedge.node.diagnostics.HealthModelInputs.Trait;
import io.selvedge.node.diagnostics.NodeHealth;
import io.selvedge.node.diagnostics.NodeObservation;
import io.selvedge.node.diagnostics.NodeObservation.Source;
import io.selvedge.node.diagnostics.NodeObservation.TunnelState;
import io.selvedge.node.status.RolloutReport;
import io.selvedge.paths.PathHealth;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Builds the inputs of the health model. Nodes respond and are healthy until a test changes that.
 */
public final class ObservedFabric {
  private HealthModelInputs.ConnectorAddresses connectors =
      HealthModelInputs.ConnectorAddresses.UNKNOWN;

  private final SortedMap<String, HealthModelInputs.Node> nodes = new TreeMap<>();
  private final Map<String, Map<String, TunnelState>> tunnels = new HashMap<>();
  private final Map<String, List<Problem>> problems = new HashMap<>();
  private final Map<String, PathHealth> healths = new HashMap<>();
  private final Map<String, Source> sources = new HashMap<>();
  private final Set<String> outdated = new HashSet<>();
  private final Map<String, Instant> outages = new HashMap<>();
  private final List<Problem> rejections = new ArrayList<>();
  private final Map<String, String> versions = new HashMap<>();
  private RolloutReport rollout = RolloutReport.NONE;

  /** Returns the health of a node that has the given number of healthy tunnels. */
  public static NodeHealth health(String node, NodeHealth.State state, int healthyTunnels) {
    boolean responded = state != NodeHealth.State.UNKNOWN && state != NodeHealth.State.OFFLINE;
    return new NodeHealth(
        node,
        state,
        state == NodeHealth.State.HEALTHY ? "" : "a cause",
        null,
        responded,
        responded,
        List.of(),
        healthyTunnels,
        List.of(),
        NodeObservation.Measurements.NONE);
  }

  /** Adds a node that has tunnels to the given nodes. */
  public ObservedFabric add(String node, String site, Trait role, String... peers) {
    nodes.put(node, new HealthModelInputs.Node(node, site, Set.of(role)));
    tunnels.put(node, new HashMap<>());
    problems.put(node, new ArrayList<>());
    sources.put(node, Source.QUERY);
    for (var peer : peers) {
      tunnel(node, peer, TunnelState.HEALTHY);
    }
    return this;
  }

  public ObservedFabric mark(String node, Trait trait) {
    nodes.computeIfPresent(node, (_, known) -> known.with(trait, true));
    if (trait == Trait.NOT_JOINED) {
      peers(node).forEach(peer -> tunnelsOf(peer).remove(node));
      tunnelsOf(node).clear();
      sources.remove(node);
    }
    return this;
  }

  /** Sets the state of a tunnel at both ends. */
  public ObservedFabric tunnel(String node, String peer, TunnelState state) {
    return end(node, peer, state).end(peer, node, state);
  }

  /** Sets the state of a tunnel at one end. */
  public ObservedFabric end(String from, String to, TunnelState state) {
    tunnelsOf(from).put(to, state);
    return this;
  }

  /** Adds a problem that a node has found. */
  public ObservedFabric problem(String node, PathHealth health, Problem problem) {
    healths.put(node, health);
    Objects.requireNonNull(problems.get(node)).add(problem);
    return this;
  }

  /** Adds what a node has observed about its failed tunnel to a peer. */
  public ObservedFabric symptom(String node, String peer, Problem problem) {
    return problem(
        node,
        healths.getOrDefault(node, PathHealth.HEALTHY),
        problem.withCode(NodeObservation.TUNNEL).aboutNode(peer));
  }

  /** Makes a node stop responding, while its tunnels stay as they are. */
  public ObservedFabric source(String node, Source source) {
    sources.put(node, source);
    return this;
  }

  public ObservedFabric outdated(String node) {
    outdated.add(node);
    return this;
  }

  /** Makes a node stop responding, and its peers notice that. */
  public ObservedFabric switchOff(String node) {
    peers(node).forEach(peer -> end(peer, node, TunnelState.MISSING));
    return source(node, Source.NO_RESPONSE);
  }

  public ObservedFabric recordOutage(String node, Instant since) {
    outages.put(node, since);
    return this;
  }

  public ObservedFabric recordVersion(String node, String version) {
    versions.put(node, version);
    return this;
  }

  public ObservedFabric rollout(RolloutReport report) {
    rollout = report;
    return this;
  }

  public ObservedFabric reject(Problem problem) {
    rejections.add(problem);
    return this;
  }

  public List<String> peers(String node) {
    return tunnelsOf(node).keySet().stream().sorted().toList();
  }

  private Map<String, TunnelState> tunnelsOf(String node) {
    return Objects.requireNonNull(tunnels.get(node));
  }

  public HealthModelInputs inputs() {
    var observations = new HashMap<String, NodeObservation>();
    sources.forEach((node, source) ->
        observations.put(
            node,
            new NodeObservation(
                source,
                !outdated.contains(node),
                healths.getOrDefault(node, PathHealth.HEALTHY),
                source == Source.NO_RESPONSE
                    ? List.of(Problem.error("is not responding"))
                    : problems.getOrDefault(node, List.of()),
                Map.copyOf(tunnelsOf(node)),
                false,
                NodeObservation.Measurements.NONE)));
    return new HealthModelInputs(
        List.copyOf(nodes.values()),
        observations,
        outages,
        versions,
        List.of(),
        rejections,
        rollout,
        connectors);
  }

  public ObservedFabric declare(Instant since, String... addresses) {
    connectors = new HealthModelInputs.ConnectorAddresses(List.of(addresses), since);
    return this;
  }

  public FabricHealth health() {
    return HealthModel.evaluate(inputs());
  }
}
