// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.nat;

import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.IkeSaQueries;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PeerIkeSas;
import io.selvedge.paths.sa.SaReconciler;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.TunnelFallbackOptions;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Establishes tunnels between two nodes that are both behind NAT, using UDP hole punching. The
 * responder sends datagrams to the initiator's NAT mapping, which opens the responder's own NAT.
 * Some NAT types make this impossible, so the initiator backs off exponentially until a mapping
 * changes or the relay fails. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class HolePuncher {
  /**
   * The duration of the first hole punching attempt on a good link, during which the responder
   * sends about one datagram per second. Retries last three times as long, because the peer's link
   * may be slow.
   */
  public static final long ATTEMPT_MILLIS = 10_000;

  static final long BACKOFF_MIN_MILLIS = 15_000;
  private static final long BACKOFF_MAX_MILLIS = 1_800_000;
  private static final int BACKOFF_FACTOR = 8;

  /**
   * The interval at which the responder sends datagrams after an attempt, only to keep its NAT
   * mapping open.
   */
  static final long KEEPALIVE_MILLIS = 15_000;

  private static final long PUNCH_INTERVAL_MILLIS = 900;

  private final Map<String, Attempt> attempts = new HashMap<>();
  private boolean settled = true;

  /**
   * The state of hole punching with one peer.
   *
   * @param since the start time of the current attempt, or of the next attempt during backoff
   * @param backoff the duration of the last backoff; zero before the first backoff
   * @param due the time at which the responder sends its next datagram
   */
  private record Attempt(
      TunnelFallbackOptions.HolePunchMappings punch, long since, long backoff, long due) {}

  /**
   * Advances all hole punching attempts and returns the endpoints to which a datagram must be sent
   * now.
   *
   * @param link the quality of the path to the connector
   */
  public SortedSet<IkeEndpoint> step(
      NodeNetworkPlan plan,
      IkeSaAndRouteSnapshot observed,
      boolean relayed,
      PathQuality link,
      long now,
      List<IkeDaemonAction> actions) {
    var punches = new TreeSet<IkeEndpoint>();
    var activePeers = new HashSet<String>();
    settled = true;
    for (var peer : plan.peers().values()) {
      var punch = peer.alternates().punch();
      var connection = peer.connection();
      if (punch == null || connection == null) {
        continue;
      }
      var known = attempts.get(peer.name());
      boolean isNew = known == null || !known.punch().equals(punch);
      var attempt = known == null || isNew ? new Attempt(punch, now, 0, now) : known;
      if (known != null && !known.punch().remote().equals(punch.remote())) {
        stopConnecting(peer, observed, "the peer's NAT mapping has changed", actions);
      }
      boolean established = !PeerIkeSas.with(peer, observed).planned().isEmpty();
      if (connection.initiator()) {
        boolean hasRelay = relayed && plan.clusterPaths().canRelayTo(peer);
        attempt =
            established || !hasRelay
                ? new Attempt(punch, now, 0, now)
                : backOffIfExpired(peer, attempt, observed, link, now, actions);
      } else if (established && !isNew) {
        attempt = new Attempt(punch, now, 0, now);
      } else if (now >= attempt.due()) {
        punches.add(new IkeEndpoint(punch.remote().address(), punch.remote().port()));
        attempt =
            new Attempt(
                punch,
                attempt.since(),
                0,
                now
                    + (now - attempt.since() < ATTEMPT_MILLIS
                        ? PUNCH_INTERVAL_MILLIS
                        : KEEPALIVE_MILLIS));
      }
      settled &= established || now < attempt.since() || now - attempt.since() >= ATTEMPT_MILLIS;
      attempts.put(peer.name(), attempt);
      activePeers.add(peer.name());
    }
    attempts.keySet().retainAll(activePeers);
    return punches;
  }

  private static Attempt backOffIfExpired(
      PeerTunnelPlan peer,
      Attempt attempt,
      IkeSaAndRouteSnapshot observed,
      PathQuality link,
      long now,
      List<IkeDaemonAction> actions) {
    long duration = attempt.backoff() == 0 ? ATTEMPT_MILLIS : 3 * ATTEMPT_MILLIS;
    if (now - attempt.since() < Math.max(duration, 3 * link.exchangeMillis())) {
      return attempt;
    }
    stopConnecting(
        peer, observed, "UDP hole punching failed; traffic continues to use the relay", actions);
    long backoff =
        Math.clamp(BACKOFF_FACTOR * attempt.backoff(), BACKOFF_MIN_MILLIS, BACKOFF_MAX_MILLIS);
    return new Attempt(attempt.punch(), now + backoff, backoff, now);
  }

  private static void stopConnecting(
      PeerTunnelPlan peer,
      IkeSaAndRouteSnapshot observed,
      String reason,
      List<IkeDaemonAction> actions) {
    for (var sa : observed.with(peer)) {
      if (sa.initiator() && IkeSaQueries.isConnecting(sa)) {
        actions.add(SaReconciler.terminate(peer.daemon(), sa, reason));
      }
    }
  }

  /**
   * Returns whether initiating a tunnel to the peer is suspended by backoff after a failed attempt.
   */
  public boolean backingOff(PeerTunnelPlan peer, long now) {
    var attempt = attempts.get(peer.name());
    return attempt != null && now < attempt.since();
  }

  public boolean isSettled() {
    return settled;
  }
}
