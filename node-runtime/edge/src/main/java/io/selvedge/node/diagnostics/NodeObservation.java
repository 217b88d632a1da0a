// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.explain.NodeConfigDigest;
import io.selvedge.json.Json;
import io.selvedge.model.Problem;
import io.selvedge.node.status.BuildVersion;
import io.selvedge.node.status.LocalNodeHealth;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerPath;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The observations of one node about itself and its tunnels. They contain no conclusion about other
 * nodes.
 *
 * @param current whether the node has the same records for itself as the querying node, and has
 *     applied them to its host
 * @param health the node's readiness; see {@link LocalNodeHealth}
 * @param problems a problem with the code {@value #TUNNEL} or {@value #RELAYED} describes the
 *     tunnel to the node that is its subject, and all others concern the node itself
 * @param tunnels the state of each tunnel, by peer name
 * @param truncated whether some tunnels did not fit into the reply
 */
public record NodeObservation(
    Source source,
    boolean current,
    PathHealth health,
    List<Problem> problems,
    Map<String, TunnelState> tunnels,
    boolean truncated,
    Measurements measured) {

  public static final String TUNNEL = "tunnel";
  static final String RELAYED = "relayed";

  /** The limit for the errors and for the warnings in a reply. Further ones are usually similar. */
  private static final int MAX_PROBLEMS = 30;

  /** The maximum length of the tunnels in a reply, enough for a thousand typical names. */
  private static final int MAX_TUNNEL_CHARS = 30_000;

  /** The length of a tunnel's JSON without the name of the peer. */
  private static final int CHARS_PER_TUNNEL = 14;

  /** The codes of a node's errors. They become labels of metrics, and select alerts. */
  public static final Pattern NODE_CODE =
      Pattern.compile("(?!cluster\\b|rollout|not-joined|[a-z]*-offline)[a-z][a-z0-9-]{0,31}");

  /** The origin of an observation. */
  public enum Source {
    /** The node has just answered a query. */
    QUERY,
    /** The audit log or an earlier query. The node may have been switched off since. */
    RECORD,
    /** The node did not answer. The only problem is the reason, and the tunnels are outdated. */
    NO_RESPONSE
  }

  /** The state of a tunnel as one of its nodes sees it, from worst to best. */
  public enum TunnelState {
    /** No tunnel is established. */
    MISSING,
    /** The tunnel is established, but no probe is answered. */
    DOWN,
    DEGRADED,
    UNKNOWN,
    HEALTHY;

    boolean isDown() {
      return this == MISSING || this == DOWN;
    }

    boolean passesTraffic() {
      return this == DEGRADED || this == HEALTHY;
    }
  }

  /**
   * The values that are only displayed.
   *
   * @param dropped the number of packets that the node's firewall has dropped since the host
   *     started
   * @param tcpFallback whether a tunnel of the node uses TCP encapsulation
   * @param roundTripMillis the round-trip time of the fastest working tunnel to or from a connector
   * @param lossPercent the loss of that tunnel
   */
  public record Measurements(
      @Nullable String version,
      @Nullable Long dropped,
      @Nullable PolicyEnforcementSummary networkPolicy,
      boolean tcpFallback,
      @Nullable Long roundTripMillis,
      @Nullable Long lossPercent) {

    public static final Measurements NONE = Json.read("{}", Measurements.class);
  }

  /** Returns an observation from the audit log. */
  public static NodeObservation recorded(
      PathHealth health, List<Problem> problems, Map<String, TunnelState> tunnels) {
    return new NodeObservation(
        Source.RECORD, true, health, problems, tunnels, false, Measurements.NONE);
  }

  /** Returns the result of a failed query. The reason reads well after the node's name. */
  public static NodeObservation noResponse(String reason) {
    return recorded(PathHealth.UNKNOWN, List.of(Problem.error(reason)), Map.of())
        .from(Source.NO_RESPONSE);
  }

  /**
   * Observes the local node.
   *
   * @param revision the {@link NodeConfigDigest} of this node in the querying node's view
   */
  static NodeObservation local(
      NodeStatusRegistry status, NodeStatusRegistry.ViewAndPlan state, String revision) {
    var own = LocalNodeHealth.of(status);
    var problems = new LinkedHashSet<>(own.problems());
    status.problems().all().forEach(each -> problems.add(LocalNodeHealth.withCodePrefix(each)));
    problems.addAll(RemoteClusterReport.warnings(status, state));

    var tunnels = new HashMap<String, TunnelState>();
    var paths = status.paths().peers();
    for (var peer : state.plan().peers().values()) {
      var probed = status.tunnels().health().get(peer.name());
      if (probed == null) {
        tunnels.put(peer.name(), TunnelState.UNKNOWN);
      } else if (!probed.isIdleSpare()) {
        var path = paths.get(peer.name());
        boolean missing = path != null && path.state() != PeerPath.State.UP;
        tunnels.put(
            peer.name(),
            missing ? TunnelState.MISSING : TunnelState.valueOf(probed.health().name()));
        var attempts =
            Objects.requireNonNull(status.connectorFailures().get())
                .getOrDefault(peer.name(), Map.of())
                .entrySet()
                .stream()
                .map(each -> each.getKey() + ": " + each.getValue())
                .toArray(String[]::new);
        problemOf(probed)
            .ifPresent(each -> problems.add(each.aboutNode(peer.name()).withDetails(attempts)));
      }
    }

    var link = status.link();
    var measured =
        new Measurements(
            BuildVersion.CURRENT,
            status.dropped(),
            PolicyEnforcementSummary.local(status),
            paths.values().stream().anyMatch(path -> path.details().transport().isStream()),
            link.isMeasured() ? Math.round(link.roundTripMillis()) : null,
            link.isMeasured() ? Math.round(100 * link.loss()) : null);
    boolean applied = status.host().fullyApplied() && state.plan().equals(status.host().plan());
    boolean synced = NodeConfigDigest.of(state.view(), state.self()).equals(revision);
    return new NodeObservation(
        Source.QUERY,
        applied && synced,
        own.health(),
        List.copyOf(problems),
        tunnels,
        false,
        measured);
  }

  private static Optional<Problem> problemOf(PeerHealth tunnel) {
    var fault = tunnel.fault();
    if (fault != null && tunnel.health() != PathHealth.HEALTHY) {
      return Optional.of(fault.problem().withCode(TUNNEL));
    }
    return fault != null && fault.step() == PeerHealth.FailureStage.RELAYED
        ? Optional.of(fault.problem().withCode(RELAYED))
        : Optional.empty();
  }

  /** Returns a copy that fits into a reply. Established tunnels that fail are omitted last. */
  NodeObservation shortened() {
    var order =
        Comparator.comparing((TunnelState state) -> state == TunnelState.MISSING)
            .thenComparing(Comparator.naturalOrder());
    var kept = new HashMap<String, TunnelState>();
    int chars = 0;
    for (var each :
        tunnels.entrySet().stream().sorted(Map.Entry.comparingByValue(order)).toList()) {
      chars += each.getKey().length() + CHARS_PER_TUNNEL;
      if (chars <= MAX_TUNNEL_CHARS) {
        kept.put(each.getKey(), each.getValue());
      }
    }
    var first =
        Stream.concat(
            problems.stream().filter(Problem::isError).limit(MAX_PROBLEMS),
            problems.stream().filter(each -> !each.isError()).limit(MAX_PROBLEMS));
    return new NodeObservation(
        source,
        current,
        health,
        first.toList(),
        kept,
        truncated || chars > MAX_TUNNEL_CHARS,
        measured);
  }

  /** Returns the untrusted reply of a node, without the codes that only the model may use. */
  NodeObservation sanitized() {
    var checked =
        problems.stream()
            .map(each ->
                each.isError() && !NODE_CODE.matcher(each.code()).matches()
                    ? each.withCode("fault")
                    : each);
    return new NodeObservation(
            Source.QUERY, current, health, checked.toList(), tunnels, truncated, measured)
        .shortened();
  }

  boolean hasFirewallFault() {
    return problems.stream()
        .anyMatch(each -> each.isError() && each.code().equals(LocalNodeHealth.FIREWALL));
  }

  /** Replaces a problem from the audit log, which has only a message, with the whole problem. */
  NodeObservation withWhole(Problem whole) {
    var all = problems.stream().map(each -> each.code().equals(whole.code()) ? whole : each);
    return new NodeObservation(source, current, health, all.toList(), tunnels, truncated, measured);
  }

  public NodeObservation from(Source origin) {
    return new NodeObservation(origin, current, health, problems, tunnels, truncated, measured);
  }

  /** Takes the tunnels that a truncated reply or a failed query lacks from an earlier record. */
  NodeObservation completedWith(@Nullable NodeObservation recorded) {
    if (recorded == null || (!truncated && source != Source.NO_RESPONSE)) {
      return this;
    }
    var all = new HashMap<>(recorded.tunnels);
    all.putAll(tunnels);
    return new NodeObservation(source, current, health, problems, all, false, measured);
  }

  static boolean describesTunnel(Problem problem) {
    return problem.code().equals(TUNNEL) || problem.code().equals(RELAYED);
  }
}
