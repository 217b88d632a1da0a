// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static io.selvedge.driver.nft.RequiredTraffic.PODS;
import static io.selvedge.driver.nft.RequiredTraffic.RELAYED;
import static io.selvedge.driver.nft.RequiredTraffic.TUNNELS;

import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.health.UnreachablePeer.Kind;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.paths.HealthProbeHistory;
import io.selvedge.paths.HealthProbeHistory.ProbeSummary;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerHealth.FailureStage;
import io.selvedge.paths.PeerHealth.Fault;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Combines probe results, TCP and UDP checks, path MTUs and diagnoses into the health and fault of
 * a peer. Evaluating a peer whose fault is not known yet requests a diagnosis. Not thread-safe.
 *
 * @param problems the current problems of this node's own components
 * @param millis a monotonic clock in milliseconds
 */
record PeerHealthEvaluator(
    ProbeTargetCache probeTargets,
    HealthProbeHistory history,
    TcpUdpProbe tcpUdpProbe,
    PathMtuTracker pathMtus,
    PeerFaultDiagnosisCache diagnoses,
    ActiveProblems problems,
    FirewallCheck firewall,
    LongSupplier millis) {
  /** The node components that must work for any tunnel to be established. */
  private static final List<String> REQUIRED_COMPONENTS =
      List.of("routes", "filter", "plan", "ipsec", "ipsec-direct", "ipsec-end-to-end");

  /** The loss that exceeds that of two links with the highest supported loss. */
  private static final double MAX_LOSS = 0.8;

  private static final Fault NO_TUNNEL =
      new Fault(FailureStage.TUNNEL, Problem.symptom("no tunnel is established"));
  private static final Fault NO_DIRECT_PATH =
      new Fault(
          FailureStage.RELAYED,
          PathDiagnoser.RELAYED,
          "allow UDP ports 500 and 4500 between the two nodes, and give them the same site label"
              + " only if they share a LAN");

  private static final Fault NO_PROBES =
      new Fault(
          FailureStage.NODE,
          "no recent probe results",
          "check the node's log for the reason why probes cannot be sent");

  PeerHealth of(NodeNetworkPlan current, PeerTunnelPlan peer, @Nullable PeerPath path) {
    var all = probeTargets.of(current, peer);
    var first = all.getFirst();
    var summary = history.of(first.target(), millis.getAsLong());
    if (path != null && path.state() != PeerPath.State.UP) {
      return health(peer, PathHealth.DOWN, summary, withoutTunnel(peer, first));
    }
    boolean replied = summary.lastReplyAt() != ProbeSummary.NEVER;
    if (summary.health() == PathHealth.DOWN) {
      var cause = reason(peer, Kind.PING, first);
      // A cause on this host rules out a stall.
      if (summary.outage() || (cause != null && cause.step().isOnThisHost())) {
        return health(peer, PathHealth.DOWN, summary, cause);
      }
    }
    if (summary.health() == PathHealth.UNKNOWN || !replied) {
      return health(peer, PathHealth.UNKNOWN, summary, replied ? NO_PROBES : null);
    }
    var failedTarget = failedTarget(all);
    if (failedTarget != null) {
      return health(peer, PathHealth.DEGRADED, summary, reason(peer, Kind.PING, failedTarget));
    }
    var fault = partialFault(peer, path, first, summary.quality());
    return fault == null
        ? health(peer, PathHealth.HEALTHY, summary, nonFatalFault(peer, path, first))
        : health(peer, PathHealth.DEGRADED, summary, fault);
  }

  /** Returns the health of a spare that does not respond, without a diagnosis, or else null. */
  @Nullable PeerHealth ofIdleSpare(
      NodeNetworkPlan current, PeerTunnelPlan peer, @Nullable PeerPath path) {
    var summary =
        history.of(probeTargets.of(current, peer).getFirst().target(), millis.getAsLong());
    boolean down = path == null || path.state() != PeerPath.State.UP || summary.outage();
    return down
            || summary.lastReplyAt() == ProbeSummary.NEVER
            || summary.health() == PathHealth.UNKNOWN
        ? health(peer, down ? PathHealth.DOWN : PathHealth.UNKNOWN, summary, Fault.IDLE_SPARE)
        : null;
  }

  /** Returns the reason why only some traffic passes although probes are answered, or null. */
  private @Nullable Fault partialFault(
      PeerTunnelPlan peer, @Nullable PeerPath path, ProbeTarget target, PathQuality quality) {
    var lost = tcpUdpProbe.blockedProtocol(target.target(), quality);
    if (lost != null) {
      return Objects.requireNonNullElse(
          reason(peer, lost, target), PathDiagnoser.protocolFault(lost));
    }
    if (quality.loss() >= MAX_LOSS) {
      return new Fault(
          FailureStage.REMOTE,
          "%d%% of the probes are lost".formatted(Math.round(100 * quality.loss())),
          "check the links of both nodes, and whether a pod overloads them");
    }
    return path == null || path.type() == PeerPath.PathType.RELAY
        ? null
        : pathMtus.podFault(peer.name());
  }

  /**
   * Returns the relayed peers whose relay path is confirmed to work, because they have answered a
   * probe since they switched to the relay. Each peer is mapped to the time of that switch, in
   * monotonic milliseconds.
   */
  static Map<RecordSubjectId, Long> verifiedRelays(
      NodeNetworkPlan current, Map<String, PeerPath> paths, Map<String, PeerHealth> healths) {
    var verified = new HashMap<RecordSubjectId, Long>();
    for (var peer : current.peers().values()) {
      var path = paths.get(peer.name());
      var health = healths.get(peer.name());
      if (path != null
          && health != null
          && path.type() == PeerPath.PathType.RELAY
          && health.lastReplyAt() > path.sinceMillis()) {
        verified.put(peer.peer(), path.sinceMillis());
      }
    }
    return verified;
  }

  /** Returns the health of an offline peer that is neither probed nor diagnosed. */
  static PeerHealth ofInactivePeer(
      PeerTunnelPlan peer, @Nullable PeerPath path, @Nullable PeerHealth before) {
    if (path == null) {
      return health(peer, PathHealth.UNKNOWN, ProbeSummary.NONE, null);
    }
    long lastReplyAt = before == null ? ProbeSummary.NEVER : before.lastReplyAt();
    return new PeerHealth(
        peer.name(), PathHealth.DOWN, lastReplyAt, NO_TUNNEL, PathQuality.UNKNOWN);
  }

  static PeerHealth ofFloodingPeer(PeerTunnelPlan peer) {
    return health(
        peer,
        PathHealth.DEGRADED,
        ProbeSummary.NONE,
        new Fault(
            FailureStage.FIREWALL,
            Problem.error(
                "the peer is flooding this node, so its tunnel is rate-limited until the flood has"
                    + " stopped for a minute",
                "check the peer's workloads, or revoke the peer with 'selvedge revoke' on a cloud"
                    + " node"),
            false));
  }

  private static PeerHealth health(
      PeerTunnelPlan peer, PathHealth health, ProbeSummary summary, @Nullable Fault fault) {
    return new PeerHealth(peer.name(), health, summary.lastReplyAt(), fault, summary.quality());
  }

  /**
   * Returns the fault for a peer that has no tunnel: a failed component of this node if there is
   * one, otherwise the diagnosed cause.
   */
  private Fault withoutTunnel(PeerTunnelPlan peer, ProbeTarget probeTarget) {
    var local =
        Problem.join(
            problems.all().stream()
                .filter(each -> REQUIRED_COMPONENTS.contains(each.code()))
                .map(each -> each.withPrefix(each.code() + ": "))
                .toList());
    var unreachable = unreachable(peer, Kind.TUNNEL, probeTarget);
    var found = faultOf(unreachable);
    if (local == null) {
      return found != null
          ? found
          : diagnoses.isPending(unreachable) ? Fault.DIAGNOSING : NO_TUNNEL;
    }
    return new Fault(FailureStage.NODE, local);
  }

  /**
   * Returns a non-fatal fault of a healthy path, such as a reduced MTU or a relay fallback, or null
   * if there is none. Relaying between two NATs is not a fault, because a direct path may be
   * impossible.
   */
  private @Nullable Fault nonFatalFault(
      PeerTunnelPlan peer, @Nullable PeerPath path, ProbeTarget probeTarget) {
    if (path != null && path.details().endToEndBlocked()) {
      return new Fault(
          FailureStage.FIREWALL,
          Problem.error(
              "no end-to-end tunnel is established, so the traffic cannot fall back to a relay",
              PathDiagnoser.ALLOW_END_TO_END),
          false);
    }
    if (path == null
        || path.type() != PeerPath.PathType.RELAY
        || peer.connection() == null
        || peer.alternates().punch() != null) {
      return pathMtus.tunnelFault(peer.name());
    }

    var unreachable = unreachable(peer, Kind.DIRECT_PATH, probeTarget);
    var found = faultOf(unreachable);
    return found != null || diagnoses.isPending(unreachable) ? found : NO_DIRECT_PATH;
  }

  private @Nullable Fault reason(PeerTunnelPlan peer, Kind kind, ProbeTarget probeTarget) {
    return faultOf(unreachable(peer, kind, probeTarget));
  }

  /**
   * Returns the diagnosed fault of a peer, or null. The node's firewall fault replaces any cause
   * outside this host if the firewall blocks the packets that fail.
   */
  private @Nullable Fault faultOf(UnreachablePeer peer) {
    var found = diagnoses.of(peer);
    var blocking =
        switch (peer.kind()) {
          case TUNNEL, DIRECT_PATH -> firewall.faultBlocking(TUNNELS);
          case PING -> firewall.faultBlocking(TUNNELS, PODS, RELAYED);
          case TCP, UDP -> firewall.faultBlocking(PODS);
        };
    if (blocking != null && (found == null || !found.step().isOnThisHost())) {
      return new Fault(FailureStage.FIREWALL, blocking, blocking.isError());
    }
    return peer.kind() != Kind.TUNNEL && Fault.DIAGNOSING.equals(found) ? null : found;
  }

  private UnreachablePeer unreachable(PeerTunnelPlan peer, Kind kind, ProbeTarget probeTarget) {
    boolean wasReachable =
        history.of(probeTarget.target(), millis.getAsLong()).lastReplyAt() != ProbeSummary.NEVER;
    return new UnreachablePeer(peer, kind, probeTarget, wasReachable);
  }

  /**
   * On a dual-stack path, returns the probe target of the second IP family if that target is down.
   * Otherwise returns null.
   */
  private @Nullable ProbeTarget failedTarget(List<ProbeTarget> all) {
    return all.stream()
        .skip(1)
        .filter(probeTarget -> history.of(probeTarget.target(), millis.getAsLong()).outage())
        .findFirst()
        .orElse(null);
  }
}
