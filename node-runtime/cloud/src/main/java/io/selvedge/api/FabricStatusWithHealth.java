// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.api;

import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.actors.audit.FabricStatus.NodeHealthPeriod;
import io.selvedge.actors.audit.TunnelHealth;
import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.ApiResponse;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Health.Time;
import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.diagnostics.FabricProblem;
import io.selvedge.node.diagnostics.HealthModel;
import io.selvedge.node.diagnostics.HealthModelInputs;
import io.selvedge.node.diagnostics.NodeHealth;
import io.selvedge.node.diagnostics.NodeObservation;
import io.selvedge.node.diagnostics.NodeObservation.TunnelState;
import io.selvedge.node.status.LocalNodeHealth;
import io.selvedge.node.status.RolloutReport;
import io.selvedge.paths.PathHealth;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A status from the audit log with the result of {@link HealthModel} for it. This class converts
 * between the two, and adds the times, which the model does not know. Immutable.
 */
public final class FabricStatusWithHealth {

  /** The code that {@link LocalNodeHealth#withCodePrefix} has put into a message. */
  private static final Pattern CODE =
      Pattern.compile("(%s): .*".formatted(NodeObservation.NODE_CODE));

  private final FabricStatus status;
  private final FabricHealth health;
  private final Map<String, NodeHealth> nodes;
  private final Map<String, FabricProblem> problemsByTunnel = new HashMap<>();
  private final Map<String, Instant> lastFailures = new HashMap<>();

  private FabricStatusWithHealth(FabricStatus status, FabricHealth health) {
    this.status = status;
    this.health = health;
    this.nodes = health.nodesByName();
    for (var problem : health.problems()) {
      problem.tunnels().forEach(tunnel -> problemsByTunnel.put(tunnel, problem));
    }
    for (var tunnel : status.tunnels()) {
      if (tunnel.state().compareTo(TunnelHealth.DOWN) <= 0) {
        for (var node : List.of(tunnel.low(), tunnel.high())) {
          lastFailures.merge(node, tunnel.since(), BinaryOperator.maxBy(Instant::compareTo));
        }
      }
    }
  }

  /**
   * Evaluates a status.
   *
   * @param diagnostics adds what the local node knows; blocks only for {@link Time#REFRESHED}
   */
  public static FabricStatusWithHealth of(
      FabricStatus status, Time time, Function<DiagnosticsRequest, ApiResponse> diagnostics) {
    var inputs = inputs(status);
    var reply = diagnostics.apply(new DiagnosticsRequest.Health(inputs, time)).body();
    return new FabricStatusWithHealth(
        status, reply instanceof FabricHealth health ? health : HealthModel.evaluate(inputs));
  }

  private static HealthModelInputs inputs(FabricStatus status) {
    var tunnels = new HashMap<String, Map<String, TunnelState>>();
    var problems = new HashMap<String, List<Problem>>();
    for (var tunnel : status.tunnels()) {
      for (var end : tunnel.ends()) {
        var peer = end.reporter().equals(tunnel.low()) ? tunnel.high() : tunnel.low();
        tunnels.computeIfAbsent(end.reporter(), _ -> new HashMap<>()).put(peer, state(end));
        if (end.cause() != null) {
          problems
              .computeIfAbsent(end.reporter(), _ -> new ArrayList<>())
              .add(Problem.error(end.cause()).withCode(NodeObservation.TUNNEL).aboutNode(peer));
        }
      }
    }
    var nodes = new ArrayList<HealthModelInputs.Node>();
    var observations = new HashMap<String, NodeObservation>();
    var outages = new HashMap<String, Instant>();
    var versions = new HashMap<String, String>();
    for (var node : status.nodes()) {
      var name = node.name();
      nodes.add(HealthModelInputs.Node.of(name, node.site(), node.roles()));
      if (node.outage() != null) {
        outages.put(name, node.outage().since());
      }
      if (node.version() != null) {
        versions.put(name, node.version());
      }
      var own = node.health();
      var found = problems.computeIfAbsent(name, _ -> new ArrayList<>());
      if (own != null && own.cause() != null) {
        var code = CODE.matcher(own.cause());
        var fault = Problem.error(own.cause(), "run 'selvedge doctor' on the node");
        found.addFirst(fault.withCode(code.matches() ? code.group(1) : "fault"));
      }
      // A node reports its health a few seconds after its first tunnel.
      if (own != null || tunnels.containsKey(name)) {
        var level = own == null ? "healthy" : own.state();
        observations.put(
            name,
            NodeObservation.recorded(
                PathHealth.valueOf(level.toUpperCase(Locale.ROOT)),
                found,
                tunnels.getOrDefault(name, Map.of())));
      }
    }
    var addresses =
        status.fabric() == null ? List.<String>of() : status.fabric().connectorAddresses();
    return new HealthModelInputs(
        nodes,
        observations,
        outages,
        versions,
        List.of(),
        List.of(),
        RolloutReport.NONE,
        new HealthModelInputs.ConnectorAddresses(addresses, status.fabricSince()));
  }

  private static TunnelState state(FabricStatus.TunnelEnd end) {
    return switch (end.state()) {
      case PLANNED -> end.cause() == null ? TunnelState.UNKNOWN : TunnelState.MISSING;
      case REFUSED, LOST -> TunnelState.MISSING;
      case DOWN -> TunnelState.DOWN;
      case DEGRADED -> TunnelState.DEGRADED;
      case UNKNOWN -> TunnelState.UNKNOWN;
      case RELAYED, ESTABLISHED -> TunnelState.HEALTHY;
    };
  }

  public FabricStatus status() {
    return status;
  }

  public FabricHealth health() {
    return health;
  }

  /** Returns the health of a node, or null if the node needs no agent. */
  public @Nullable NodeHealth node(String name) {
    return nodes.get(name);
  }

  /** Returns the last known version of a node's agent, or null. */
  public @Nullable String version(String node) {
    var result = nodes.get(node);
    return result == null ? null : result.version();
  }

  /** Returns the time at which the last of a node's tunnels failed, or null if none has. */
  public @Nullable Instant lastFailure(String node) {
    return lastFailures.get(node);
  }

  /** Returns the health of a node with its start and its end. */
  public NodeHealthPeriod period(FabricStatus.Node node) {
    var result = nodes.get(node.name());
    var state = result == null ? NodeHealth.State.UNKNOWN : result.state();
    var cause = result == null || result.cause().isEmpty() ? null : result.cause();
    var recorded = state == NodeHealth.State.OFFLINE ? node.outage() : node.health();
    return recorded != null && recorded.state().equals(state.toString())
        ? new NodeHealthPeriod(state.toString(), cause, recorded.since(), recorded.until())
        : new NodeHealthPeriod(
            state.toString(), cause, lastFailures.getOrDefault(node.name(), node.since()), null);
  }

  /** Returns the tunnels. The cause of a failed tunnel is the problem that explains it. */
  public List<FabricStatus.Tunnel> tunnels() {
    return status.tunnels().stream().map(this::withCause).toList();
  }

  private FabricStatus.Tunnel withCause(FabricStatus.Tunnel tunnel) {
    var problem = problemsByTunnel.get(FabricProblem.tunnel(tunnel.low(), tunnel.high()));
    return problem == null || tunnel.state().compareTo(TunnelHealth.RELAYED) >= 0
        ? tunnel
        : tunnel.causedBy(
            problem.message(), Objects.requireNonNullElse(problem.since(), tunnel.since()));
  }
}
