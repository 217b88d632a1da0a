// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.model.EnumNames.lower;

import io.selvedge.explain.NodeConfigDigest;
import io.selvedge.model.Problem;
import io.selvedge.model.TextTruncator;
import io.selvedge.node.status.LocalNodeHealth;
import io.selvedge.node.status.LocalNodeHealth.Reason;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.StatusRegistry.ViewAndPlan;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerHealth.FailureStage;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.PeerPlan;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The result of one node's health checks.
 *
 * @param current whether the node has the same records for itself as the querying node, and has
 *     applied them to its host
 * @param health the health of the node itself, without the problems that its peers cause
 * @param cause a summary of the node's own problems, or the reason why it did not respond
 * @param healthWithPeers the health including the tunnels to failed peers
 * @param healthy the number of healthy tunnels
 * @param dropped the number of packets that the node's firewall has dropped since the host started
 * @param unresponsive the peers whose tunnels are not healthy; a long list is truncated
 * @param tcpFallback whether a tunnel of the node uses TCP encapsulation
 * @param roundTripMillis the round-trip time of the fastest working tunnel to or from a connector
 * @param lossPercent the loss of that tunnel
 */
public record NodeCheckResult(
    String node,
    boolean current,
    PathHealth health,
    Reason reason,
    String cause,
    PathHealth healthWithPeers,
    int healthy,
    int tunnels,
    @Nullable Long dropped,
    List<String> unresponsive,
    List<Problem> problems,
    @Nullable PolicySummary networkPolicy,
    boolean tcpFallback,
    @Nullable Long roundTripMillis,
    @Nullable Long lossPercent) {
  /** The code of the problem that a tunnel is not healthy. */
  public static final String TUNNEL = "tunnel";

  /** The state of an offline edge, and the code of the problem that reports it. */
  public static final String OFFLINE = "offline";

  /** The limit for errors and for warnings. Further ones are usually similar. */
  private static final int MAX_PROBLEMS = 30;

  /** The maximum total length of the listed peer names, enough for a thousand typical names. */
  private static final int MAX_NAME_CHARS = 20_000;

  private static final int MAX_CAUSE_LENGTH = 240;
  private static final String IDLE_SPARE = "is a spare, and is offline";

  public NodeCheckResult {
    cause = TextTruncator.toLine(cause, MAX_CAUSE_LENGTH);
    unresponsive = List.copyOf(unresponsive);
    problems =
        Stream.concat(
                problems.stream().filter(Problem::isError).limit(MAX_PROBLEMS),
                problems.stream().filter(each -> !each.isError()).limit(MAX_PROBLEMS))
            .toList();
  }

  /** Returns the result of a node that did not respond. The reason follows the node's name. */
  public static NodeCheckResult withoutResponse(String node, String reason) {
    return new NodeCheckResult(
        node,
        false,
        PathHealth.UNKNOWN,
        Reason.UNRESPONSIVE,
        reason,
        PathHealth.UNKNOWN,
        0,
        0,
        null,
        List.of(),
        List.of(),
        null,
        false,
        null,
        null);
  }

  static NodeCheckResult offline(String node) {
    return withoutResponse(node, "").withHealth(PathHealth.UNKNOWN, Reason.OFFLINE, "is offline");
  }

  public static NodeCheckResult idleSpare(String node) {
    return offline(node).withHealth(PathHealth.UNKNOWN, Reason.OFFLINE, IDLE_SPARE);
  }

  /** Returns the result for a node that was not queried, from its health in the audit log. */
  public static NodeCheckResult reported(String node, String state, @Nullable String cause) {
    if (state.equals(OFFLINE)) {
      return offline(node);
    }
    var health = PathHealth.valueOf(state.toUpperCase(Locale.ROOT));
    if (health == PathHealth.UNKNOWN) {
      return withoutResponse(node, "has not reported its health");
    }
    return new NodeCheckResult(
        node,
        true,
        health,
        cause == null ? Reason.NONE : Reason.FAULT,
        cause == null ? "" : cause,
        health,
        0,
        0,
        null,
        List.of(),
        cause == null ? List.of() : List.of(Problem.error(cause)),
        null,
        false,
        null,
        null);
  }

  /**
   * Runs the checks on the local node.
   *
   * @param revision either {@link NodeConfigDigest} of this node in the querying node's view
   */
  static NodeCheckResult local(
      String name, StatusRegistry statusRegistry, ViewAndPlan state, String revision) {
    var problems = new ArrayList<Problem>();
    statusRegistry
        .problems()
        .all()
        .forEach(each -> problems.add(each.withPrefix(each.code() + ": ")));
    var health = statusRegistry.tunnels().health();
    // Peers without a tunnel come last, because long lists are truncated.
    var paths = statusRegistry.paths().peers();
    var connectedFirst =
        Comparator.comparing((String peer) ->
            Stream.ofNullable(paths.get(peer))
                .noneMatch(path -> path.state() == PeerPath.State.UP));
    health.values().stream()
        .filter(known -> !known.isIdleSpare())
        .filter(known -> known.fault() != null || !isHealthy(known))
        .sorted(Comparator.comparing(PeerHealth::peer, connectedFirst))
        .forEach(known -> {
          var peer = known.peer();
          var fault = known.fault();
          if (known.health() != PathHealth.HEALTHY) {
            problems.add(
                describe(known)
                    .withPrefix("tunnel to %s: %s".formatted(peer, lower(known.health())))
                    .withCode(TUNNEL)
                    .aboutNode(peer));
          } else if (fault != null && fault.step() == FailureStage.RELAYED) {
            problems.add(
                fault
                    .problem()
                    .withPrefix(
                        "traffic to %s falls back to the relay through a connector: "
                            .formatted(peer))
                    .withSeverity(Problem.Severity.WARNING)
                    .withCode("relayed")
                    .aboutNode(peer));
          }
        });
    problems.addAll(RemoteClusterReport.warnings(statusRegistry, state));
    // This includes peers that have not been probed yet.
    var peers =
        state.plan().peers().values().stream()
            .map(PeerPlan::name)
            .filter(peer -> Stream.ofNullable(health.get(peer)).noneMatch(PeerHealth::isIdleSpare))
            .toList();
    var unresponsive =
        peers.stream().filter(peer -> !isHealthy(health.get(peer))).sorted(connectedFirst).toList();
    var link = statusRegistry.link();
    var host = statusRegistry.host();
    var self = state.self();
    boolean current =
        host.fullyApplied()
            && state.plan().equals(host.plan())
            && NodeConfigDigest.of(state.view(), self).equals(revision);
    var own = LocalNodeHealth.of(statusRegistry);
    return new NodeCheckResult(
        name,
        current,
        own.health(),
        own.reason(),
        own.summary(),
        statusRegistry.health(),
        peers.size() - unresponsive.size(),
        peers.size(),
        statusRegistry.dropped(),
        truncate(unresponsive),
        problems,
        PolicySummary.local(statusRegistry),
        statusRegistry.paths().peers().values().stream().anyMatch(path -> path.details().tcp()),
        link.isMeasured() ? Math.round(link.roundTripMillis()) : null,
        link.isMeasured() ? Math.round(100 * link.loss()) : null);
  }

  private static boolean isHealthy(@Nullable PeerHealth known) {
    return known != null && known.health() == PathHealth.HEALTHY;
  }

  private static List<String> truncate(List<String> names) {
    int chars = 0;
    int fit = 0;
    while (fit < names.size() && chars + names.get(fit).length() <= MAX_NAME_CHARS) {
      chars += names.get(fit).length();
      fit++;
    }
    return names.subList(0, fit);
  }

  private static Problem describe(PeerHealth known) {
    var fault = known.fault();
    if (fault == null) {
      return Problem.error(
          known.health() == PathHealth.DOWN ? "; the cause is still being diagnosed" : "");
    }
    // The fault of a component is already listed.
    var code = fault.problem().code();
    return (code.isEmpty() ? fault.problem() : Problem.error(code + " has a fault"))
        .withPrefix(" at the %s step: ".formatted(lower(fault.step())));
  }

  /** Returns a reply under the name of the queried node, so that no node can answer for another. */
  NodeCheckResult sentBy(String name) {
    return with(name, health, reason, cause);
  }

  /** Returns a copy with another conclusion about the node's own health. */
  public NodeCheckResult withHealth(PathHealth newHealth, Reason newReason, String newCause) {
    return with(node, newHealth, newReason, newCause);
  }

  /**
   * Returns a copy that ignores the tunnels to offline peers, and to peers that it does not list.
   */
  NodeCheckResult withoutPeers(Set<String> offline) {
    var failed = unresponsive.stream().filter(peer -> !offline.contains(peer)).toList();
    if (failed.size() == unresponsive.size()) {
      return this;
    }
    var others =
        problems.stream()
            .filter(each -> !offline.contains(each.subject().replace("nodes/", "")))
            .toList();
    return new NodeCheckResult(
        node,
        current,
        health,
        reason,
        cause,
        healthWithPeers,
        healthy,
        healthy + failed.size(),
        dropped,
        failed,
        others,
        networkPolicy,
        tcpFallback,
        roundTripMillis,
        lossPercent);
  }

  private NodeCheckResult with(
      String name, PathHealth newHealth, Reason newReason, String newCause) {
    return new NodeCheckResult(
        name,
        current,
        newHealth,
        newReason,
        newCause,
        healthWithPeers,
        healthy,
        tunnels,
        dropped,
        unresponsive,
        problems,
        networkPolicy,
        tcpFallback,
        roundTripMillis,
        lossPercent);
  }

  public boolean responded() {
    return reason != Reason.UNRESPONSIVE && !isOffline();
  }

  public boolean isOffline() {
    return reason == Reason.OFFLINE;
  }

  /** Returns whether the node is a spare that is offline, for which nothing waits. */
  public boolean isIdleSpare() {
    return isOffline() && cause.equals(IDLE_SPARE);
  }

  /** Returns the health as tables show it. */
  public String state() {
    return isOffline() ? OFFLINE : lower(health);
  }

  /** Returns the reason why the node did not respond, or an empty string if it responded. */
  public String queryFailure() {
    return responded() ? "" : node + " " + cause;
  }

  /** Returns whether the node and all its tunnels are healthy. */
  public boolean passes() {
    return health == PathHealth.HEALTHY && healthy == tunnels;
  }

  /** Returns whether the node itself is broken, and not merely affected by a peer. */
  public boolean isCulprit() {
    return responded() && reason != Reason.NONE && reason != Reason.STARTING;
  }

  /** Returns whether every tunnel that is not listed as unresponsive is known to be healthy. */
  public boolean isConclusive() {
    return responded()
        && current
        && reason != Reason.STARTING
        && healthy + unresponsive.size() == tunnels;
  }

  Optional<Problem> fault(String code) {
    return problems.stream().filter(each -> each.code().equals(code)).findFirst();
  }
}
