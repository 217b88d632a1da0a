// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.sa;

import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeDaemonAction.Initiate;
import io.selvedge.paths.IkeDaemonAction.Terminate;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.IkeSaQueries;
import io.selvedge.paths.liveness.StaleSaDetector;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.PeerTunnelPlan.IkeDaemon;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Maintains exactly one IKE SA for each planned connection. Initiates missing SAs, and deletes
 * duplicate SAs, unplanned SAs and SAs that the peer has lost. Not thread-safe.
 */
public final class SaReconciler {
  /**
   * The initial delay between two attempts to initiate a connection. The delay grows up to {@link
   * #RETRY_MAX_MILLIS}.
   */
  static final long RETRY_MIN_MILLIS = 1_000;

  static final long RETRY_MAX_MILLIS = 30_000;

  /**
   * The maximum retry delay for a tunnel to a connector. It is short because that tunnel is the
   * only path to the cloud.
   */
  static final long RETRY_CONNECTOR_MILLIS = 2_000;

  /**
   * The time for which two IKE SAs of one connection may coexist, as they briefly do in normal
   * operation.
   */
  public static final long DUPLICATE_MILLIS = 10_000;

  /** Lies between two attempts of the initiator to settle duplicates, so that both do not clash. */
  private static final long RESPONDER_REKEY_MILLIS = 25_000;

  /**
   * The initial backoff between unsuccessful attempts to re-establish a tunnel. The backoff grows
   * up to {@link #RENEWAL_MAX_MILLIS}.
   */
  static final long RENEWAL_MIN_MILLIS = 5_000;

  static final long RENEWAL_MAX_MILLIS = 30_000;

  /**
   * The maximum backoff for re-establishing a tunnel that covers only one of two IP families. It is
   * long because the peer may not support the other family.
   */
  static final long OTHER_FAMILY_MAX_MILLIS = 3_600_000;

  /**
   * The number of consecutive failures to initiate a tunnel after which the node checks whether its
   * IKE daemon has lost its configuration.
   */
  static final int DRIFT_CHECK_ATTEMPTS = 4;

  /** The minimum interval between two reports of suspected drift, across all tunnels. */
  static final long DRIFT_CHECK_MILLIS = 5_000;

  private final StaleSaDetector staleSas;
  private final OrphanSaCleaner orphans = new OrphanSaCleaner();
  private final Map<String, RetryState> attempts = new HashMap<>();
  private final Map<String, RetryState> renewals = new HashMap<>();
  private final Map<String, RetryState> completions = new HashMap<>();
  private final Map<String, DuplicateSaState> duplicates = new HashMap<>();

  private boolean driftSuspected;
  private long driftSuspectedAt = Long.MIN_VALUE / 2;

  /** The start of the grace period and the inbound activity of one connection's duplicate SAs. */
  private record DuplicateSaState(long since, SaInboundTrafficTracker activity, boolean rekeyed) {}

  public SaReconciler(StaleSaDetector staleSas) {
    this.staleSas = staleSas;
  }

  /**
   * Returns the actions that bring the observed IKE SAs in line with the plan.
   *
   * @param replaced tests whether the SAs of earlier plans with a peer are no longer needed
   * @param backingOff tests whether initiating a tunnel to a peer is currently suspended
   */
  public List<IkeDaemonAction> step(
      NodeNetworkPlan plan,
      IkeSaAndRouteSnapshot observed,
      Predicate<PeerTunnelPlan> replaced,
      Predicate<PeerTunnelPlan> backingOff,
      long now) {
    driftSuspected = false;
    var actions = new ArrayList<IkeDaemonAction>();
    var planned = new HashMap<String, PeerTunnelPlan>();
    for (var peer : plan.tunnels().toList()) {
      var connection = peer.connection();
      if (connection != null) {
        planned.put(connection.name(), peer);
      }
    }
    var remoteConnectors = new HashSet<String>();
    plan.clusterPaths().tunnels().forEach(tunnel -> remoteConnectors.add(tunnel.id()));
    deleteUnplanned(plan, observed, planned, remoteConnectors, replaced, now, actions);
    for (var peer : planned.values()) {
      var connection = Objects.requireNonNull(peer.connection());
      var sas = IkeSaQueries.of(connection.name(), observed.with(peer));
      deleteDuplicates(peer.daemon(), connection, sas, now, actions);
      deleteStale(peer.daemon(), connection, sas, now, actions);
      deleteOverBudget(peer, observed, actions);
      PerPeerSaLimits.enforce(peer, observed.with(peer), actions);
      if (connection.initiator() && !backingOff.test(peer)) {
        deleteShadowed(peer, observed, actions);
        renewIncomplete(peer.daemon(), connection, sas, now, actions);
        if (peer.daemon() != IkeDaemon.END_TO_END) {
          initiateWhenMissing(peer.daemon(), connection, sas, now, actions);
        }
      }
    }
    attempts.keySet().retainAll(planned.keySet());
    renewals.keySet().retainAll(planned.keySet());
    completions.keySet().retainAll(planned.keySet());
    duplicates.keySet().retainAll(planned.keySet());
    return actions;
  }

  /**
   * Returns whether the last step found repeated initiation failures, which suggests that the IKE
   * daemon has lost its configuration.
   */
  public boolean isDriftSuspected() {
    return driftSuspected;
  }

  /**
   * Deletes the IKE SAs of unplanned connections, at the latest when the planned SA has replaced
   * them. {@link RemoteClusterSaManager} handles the SAs with planned remote connectors.
   */
  private void deleteUnplanned(
      NodeNetworkPlan plan,
      IkeSaAndRouteSnapshot observed,
      Map<String, PeerTunnelPlan> planned,
      Set<String> remoteConnectors,
      Predicate<PeerTunnelPlan> replaced,
      long now,
      List<IkeDaemonAction> actions) {
    orphans.startStep();
    for (var daemon : IkeDaemon.values()) {
      var plannedPeers = new HashMap<String, PeerTunnelPlan>();
      planned.values().stream()
          .filter(peer -> peer.daemon() == daemon)
          .forEach(peer -> plannedPeers.put(peer.name(), peer));
      var daemonSas = observed.of(daemon);
      var context =
          new OrphanSaCleaner.Context(
              daemon, observed, plannedPeers, plan.assignment().unassigned(), replaced, now);
      for (var sa : daemonSas) {
        var name = IkeSaQueries.peerOf(sa.connection());
        if (name != null
            && !remoteConnectors.contains(name)
            && !planned.containsKey(sa.connection())) {
          var reason = orphans.deletionReason(sa, name, context);
          var action =
              reason == null
                  ? orphans.rekeyIfShadowed(sa, name, context)
                  : terminate(daemon, sa, reason);
          if (action != null) {
            actions.add(action);
          }
        }
      }
    }
  }

  private static void deleteOverBudget(
      PeerTunnelPlan peer, IkeSaAndRouteSnapshot observed, List<IkeDaemonAction> actions) {
    for (var each : observed.with(peer)) {
      if (peer.alternates().barred().contains(each.localAddress())) {
        actions.add(terminate(peer.daemon(), each, "its uplink has exhausted its data budget"));
      }
    }
  }

  private static void deleteShadowed(
      PeerTunnelPlan peer, IkeSaAndRouteSnapshot observed, List<IkeDaemonAction> actions) {
    for (var shadowed : OrphanSaCleaner.shadowed(peer, observed)) {
      actions.add(terminate(peer.daemon(), shadowed, "shadowed by an IKE SA from another plan"));
    }
  }

  /**
   * Deletes the IKE SAs of a connection through which neither end sends, so that no packet is lost.
   * Each end sends through its newest CHILD_SA, and inbound packets show the peer's choice. If the
   * two ends disagree, the initiator rekeys its choice, which makes that CHILD_SA the newest at
   * both ends. The responder does the same later, because the initiator may have only one of the
   * SAs, and the rekey then removes an SA that the initiator has lost.
   */
  private void deleteDuplicates(
      IkeDaemon daemon,
      Connection connection,
      List<IkeSa> sas,
      long now,
      List<IkeDaemonAction> actions) {
    var usable =
        sas.stream()
            .filter(IkeSaQueries::isUsable)
            .filter(each -> IkeSaQueries.isAccepted(each, connection))
            .toList();
    if (usable.size() < 2) {
      duplicates.remove(connection.name());
      return;
    }
    var state =
        duplicates.computeIfAbsent(
            connection.name(),
            _ -> new DuplicateSaState(now, new SaInboundTrafficTracker(), false));
    var activity = state.activity();
    activity.observe(usable, now);
    long graceMillis = connection.initiator() ? DUPLICATE_MILLIS : 2 * DUPLICATE_MILLIS;
    if (now - state.since() < graceMillis) {
      return;
    }
    var active = usable.stream().reduce(IkeSa::preferredForSending).orElseThrow();
    var others = usable.stream().filter(each -> each.id() != active.id()).toList();
    Predicate<IkeSa> usedByPeer =
        sa ->
            !activity.isIdle(sa, now) || activity.lastPacketAt(sa) > activity.lastPacketAt(active);
    // No packets show the peer's choice in an unused end-to-end tunnel, so a rekey must settle
    // it.
    boolean unused = daemon == IkeDaemon.END_TO_END && IkeSaQueries.packetsIn(active) == 0;
    if (others.stream().noneMatch(usedByPeer) && (!unused || state.rekeyed())) {
      if (unused || IkeSaQueries.packetsIn(active) > 0) {
        others.forEach(sa -> actions.add(terminate(daemon, sa, "duplicate of the IKE SA in use")));
        duplicates.remove(connection.name());
      }
    } else if (connection.initiator() || now - state.since() >= RESPONDER_REKEY_MILLIS) {
      duplicates.put(connection.name(), new DuplicateSaState(now, activity, true));
      actions.add(
          new IkeDaemonAction.Rekey(
              daemon,
              active.newestChildId(),
              connection.name(),
              "the peer sends through another IKE SA"));
    }
  }

  /** Deletes IKE SAs that the peer has lost, so that a later step initiates them again. */
  private void deleteStale(
      IkeDaemon daemon,
      Connection connection,
      List<IkeSa> sas,
      long now,
      List<IkeDaemonAction> actions) {
    var name = connection.name();
    if (sas.stream().anyMatch(each -> IkeSaQueries.packetsIn(each) > 0)) {
      renewals.remove(name);
    }
    var last = renewals.get(name);
    for (var sa : sas) {
      if (staleSas.isStale(daemon, sa) && RetryState.isDue(last, now)) {
        // Restarting an SA that is stuck connecting costs no more than waiting, so do not
        // increase the backoff.
        var before = IkeSaQueries.isConnecting(sa) ? null : last;
        var next = RetryState.after(before, now, RENEWAL_MIN_MILLIS, RENEWAL_MAX_MILLIS);
        renewals.put(name, next);
        attempts.remove(name);
        actions.add(
            terminate(
                daemon, sa, "the tunnel is unresponsive, and the peer appears to have lost it"));
      }
    }
  }

  /**
   * Periodically re-establishes an IKE SA that covers only part of the planned traffic. The peer
   * may have received the same plan or gained the other IP family in the meantime.
   */
  private void renewIncomplete(
      IkeDaemon daemon,
      Connection connection,
      List<IkeSa> sas,
      long now,
      List<IkeDaemonAction> actions) {
    var name = connection.name();
    for (var sa : sas) {
      if (!IkeSaQueries.isUsable(sa)) {
        continue;
      }
      if (IkeSaQueries.isComplete(sa, connection)) {
        completions.remove(name);
        continue;
      }
      boolean oneFamily = IkeSaQueries.isAccepted(sa, connection);
      var last = completions.get(name);
      if (RetryState.isDue(last, now)) {
        long max = oneFamily ? OTHER_FAMILY_MAX_MILLIS : RENEWAL_MAX_MILLIS;
        completions.put(name, RetryState.after(last, now, RENEWAL_MIN_MILLIS, max));
        if (last != null) {
          var reason =
              oneFamily
                  ? "covers only one IP family"
                  : "covers only the traffic common to the local plan and the peer's plan";
          actions.add(terminate(daemon, sa, reason));
        }
      }
    }
  }

  private void initiateWhenMissing(
      IkeDaemon daemon,
      Connection connection,
      List<IkeSa> sas,
      long now,
      List<IkeDaemonAction> actions) {
    if (sas.stream().anyMatch(IkeSaQueries::isUsable)) {
      attempts.remove(connection.name());
      return;
    }
    boolean connecting = sas.stream().anyMatch(IkeSaQueries::isConnecting);
    var attempt = attempts.get(connection.name());
    if (!connecting && RetryState.isDue(attempt, now)) {
      long max = daemon == IkeDaemon.RELAY ? RETRY_CONNECTOR_MILLIS : RETRY_MAX_MILLIS;
      var next = RetryState.afterWithSlowGrowth(attempt, now, RETRY_MIN_MILLIS, max);
      attempts.put(connection.name(), next);
      if (next.tries() % DRIFT_CHECK_ATTEMPTS == 0
          && now - driftSuspectedAt >= DRIFT_CHECK_MILLIS) {
        driftSuspected = true;
        driftSuspectedAt = now;
      }
      var cause = "tunnel to %s is planned but not established".formatted(connection.remoteId());
      actions.add(new Initiate(daemon, connection, cause));
    }
  }

  public static Terminate terminate(IkeDaemon daemon, IkeSa sa, String reason) {
    var cause = "IKE SA of %s: %s".formatted(sa.connection(), reason);
    return new Terminate(daemon, sa.id(), sa.connection(), cause);
  }
}
