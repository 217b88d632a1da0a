// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PeerIkeSas;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.paths.sa.RetryState;
import io.selvedge.paths.sa.SaReconciler;
import io.selvedge.paths.sa.TransitChildSaManager;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Falls back to relaying through other edge nodes while no connector is reachable. The IKE daemon
 * prefers a direct tunnel over a relay tunnel, because the direct tunnel has narrower traffic
 * selectors. An unresponsive direct tunnel is therefore deleted, so that its traffic uses the
 * relay. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
final class EdgeRelayFallback {
  /**
   * The minimum age of a tunnel before it can be deleted as unresponsive. Until then the peer may
   * not have installed the routes for its replies.
   */
  static final Duration MIN_TUNNEL_AGE = Duration.ofSeconds(4);

  /**
   * The initial backoff before a direct tunnel that was deleted as unresponsive is initiated again.
   * On a network that passes IKE but drops ESP, each new tunnel takes the traffic from the relay
   * and loses it.
   */
  static final long BACKOFF_MIN_MILLIS = 5_000;

  private static final long BACKOFF_MAX_MILLIS = 120_000;

  private final Map<IpAddress, RetryState> backingOff = new HashMap<>();
  private final TransitChildSaManager transits;
  private final ProbeReplyLog probes;
  private List<PeerTunnelPlan> candidates = List.of();

  EdgeRelayFallback(ProbeReplyLog probes) {
    this.probes = probes;
    this.transits = new TransitChildSaManager(probes);
  }

  /**
   * Maintains CHILD_SAs for relayed traffic with the edges that offer to relay and whose direct
   * paths are healthy.
   */
  void step(
      NodeNetworkPlan plan,
      IkeSaAndRouteSnapshot observed,
      Set<String> healthyPeers,
      long now,
      List<IkeDaemonAction> actions) {
    candidates =
        plan.peers().values().stream()
            .filter(peer -> peer.alternates().relays() && healthyPeers.contains(peer.name()))
            .toList();
    transits.observe(candidates, plan, observed, now);
    transits.createMissing(candidates, observed, _ -> true, now, actions);
    transits.choose(candidates, now, actions);
    backingOff
        .keySet()
        .removeIf(peer -> transits.activeRelay() == null || probes.answers(peer, now));
  }

  /**
   * Deletes unresponsive direct tunnels so that their traffic uses the relay edge.
   *
   * @param notStalled tests whether the lost probes of a peer rule out a stall
   * @return the edge that relays, or null if none is available
   */
  @Nullable PeerTunnelPlan takeOver(
      NodeNetworkPlan plan,
      IkeSaAndRouteSnapshot observed,
      Predicate<PeerTunnelPlan> notStalled,
      long now,
      List<IkeDaemonAction> actions) {
    for (var peer : plan.peers().values()) {
      var tunnels = PeerIkeSas.with(peer, observed);
      if (!peer.relayed().edgeRelayRoutes().isEmpty()
          && tunnels.isEstablished()
          && tunnels.all().allMatch(each -> each.age().compareTo(MIN_TUNNEL_AGE) >= 0)
          && notStalled.test(peer)
          && probes.hasTimedOut(peer.address())
          && isUnresponsive(peer, now)) {
        backingOff.compute(
            peer.address(),
            (_, last) -> RetryState.after(last, now, BACKOFF_MIN_MILLIS, BACKOFF_MAX_MILLIS));
        tunnels
            .all()
            .map(each ->
                SaReconciler.terminate(
                    peer.daemon(), each, "the tunnel is unresponsive, but a relay edge responds"))
            .forEach(actions::add);
      }
    }
    return transits.activeRelay();
  }

  private boolean isUnresponsive(PeerTunnelPlan peer, long now) {
    return candidates.stream()
        .filter(transits::hasTransit)
        .anyMatch(relay -> probes.isUnresponsive(peer.address(), relay.address(), now));
  }

  /**
   * Returns whether initiating a tunnel to the peer is suspended by backoff while an edge relays.
   */
  boolean backingOff(PeerTunnelPlan peer, long now) {
    return !RetryState.isDue(backingOff.get(peer.address()), now);
  }

  boolean isSettled() {
    return transits.isSettled();
  }
}
