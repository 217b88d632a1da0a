// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.liveness;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.IkeSaQueries;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PeerIkeSas;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.PeerTunnelPlan.IkeDaemon;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Detects IKE SAs that the peer has lost, without waiting for dead peer detection. If a tunnel is
 * unresponsive while the peer's IKE daemon replies to IKE probes, the daemon no longer has the SA.
 * The same test applies to an SA that is stuck connecting. If the daemon does not reply either, the
 * network is assumed to be down and the SA is left alone. A peer behind NAT cannot be probed, so
 * its SA is first reauthenticated and later deleted. Not thread-safe. Times are milliseconds on a
 * monotonic clock.
 */
public final class StaleSaDetector {
  /**
   * The number of packets sent since the last inbound packet that is required to consider a tunnel
   * without loss unresponsive.
   */
  static final int UNANSWERED_THRESHOLD = 2;

  static final long IDLE_MILLIS = 2_000;

  /**
   * The number of packets that must go unanswered in a tunnel, after the peer's IKE daemon has
   * first replied to a probe, before the SA is considered lost by the peer. {@link
   * #REQUIRED_REPLIES} IKE probe replies are also required.
   */
  static final int UNANSWERED_WHILE_PROBING = 4;

  static final int REQUIRED_REPLIES = 3;

  /**
   * The number of IKE probe replies required before a connecting SA is considered stale. It allows
   * for the daemon's own retransmission, which comes within two seconds. It doubles with each stale
   * attempt, because the link may be slow.
   */
  static final int REQUIRED_REPLIES_CONNECTING = 8;

  /**
   * The age from which a first attempt to connect needs only {@link #REQUIRED_REPLIES}. It has
   * outlasted an outage, and may use an address that the node no longer has.
   */
  static final long OLD_ATTEMPT_MILLIS = 10_000;

  /**
   * The time that an overloaded connector with IKE workers may need to install the route for a new
   * SA. Until then the connector sends its replies through another daemon, so missing inbound
   * packets do not show that the SA is stale.
   */
  public static final Duration WORKER_ROUTE_DELAY = Duration.ofSeconds(12);

  /** The time after which an unresponsive SA is stale if the peer's NAT drops IKE probes. */
  static final long BEHIND_NAT_MILLIS = 20_000;

  private final ProbeReplyLog probes;
  private final Map<SaKey, CounterSnapshot> snapshots = new HashMap<>();

  /** The time at which each SA was first seen to have sent an unanswered packet. */
  private final Map<SaKey, Long> waitingSince = new HashMap<>();

  /** The attempts to connect that were stale since each peer's last tunnel, at most three. */
  private final Map<IpAddress, Set<SaKey>> staleAttempts = new HashMap<>();

  private final Set<SaKey> reauthenticated = new HashSet<>();
  private boolean settled = true;
  private final Map<IkeEndpoint, Long> answers = new HashMap<>();
  private final SortedSet<IkeEndpoint> ikeProbeTargets = new TreeSet<>();
  private final SortedSet<IpAddress> unresponsive = new TreeSet<>();
  private final Set<SaKey> stale = new HashSet<>();

  /** Identifies a local IKE SA across both IKE daemons. */
  public record SaKey(IkeDaemon daemon, long id) {}

  /**
   * The packet counters of a tunnel at the time when the last inbound packet was seen.
   *
   * @param firstReplyCount the IKE probe reply count when the first reply after that packet was
   *     seen
   * @param outAtFirstReply the outbound packet count at that first reply
   */
  private record CounterSnapshot(
      long in, long out, long since, long firstReplyCount, long outAtFirstReply) {
    private static final long NEVER = -1;
  }

  public StaleSaDetector(ProbeReplyLog probes) {
    this.probes = probes;
  }

  /** Records a reply to an IKE probe. */
  public void answered(IkeEndpoint endpoint) {
    answers.merge(endpoint, 1L, Long::sum);
  }

  /** Checks the IKE SAs of the connections that this node initiates or that cross two NATs. */
  public void step(
      NodeNetworkPlan plan,
      IkeSaAndRouteSnapshot observed,
      long now,
      List<IkeDaemonAction> actions) {
    var seen = new HashSet<SaKey>();
    ikeProbeTargets.clear();
    unresponsive.clear();
    stale.clear();
    settled = true;
    for (var peer : plan.peers().values()) {
      var connection = peer.connection();
      if (connection != null && (connection.initiator() || peer.alternates().punch() != null)) {
        for (var sa : IkeSaQueries.of(connection.name(), observed.with(peer))) {
          if (IkeSaQueries.isUsable(sa) || IkeSaQueries.isConnecting(sa)) {
            var key = new SaKey(peer.daemon(), sa.id());
            seen.add(key);
            check(peer, key, sa, observed, now, actions);
          }
        }
      }
    }
    snapshots.keySet().retainAll(seen);
    waitingSince.keySet().retainAll(seen);
    reauthenticated.retainAll(seen);
    staleAttempts
        .keySet()
        .removeIf(address ->
            plan.peers().values().stream()
                .noneMatch(peer ->
                    peer.address().equals(address)
                        && !PeerIkeSas.with(peer, observed).isEstablished()));
    answers.keySet().retainAll(ikeProbeTargets);
  }

  private void check(
      PeerTunnelPlan peer,
      SaKey key,
      IkeSa sa,
      IkeSaAndRouteSnapshot observed,
      long now,
      List<IkeDaemonAction> actions) {
    var connection = Objects.requireNonNull(peer.connection());
    boolean punched = peer.alternates().punch() != null;
    boolean timedOut = probes.hasTimedOut(peer.address());
    // The daemon may have followed the peer to a temporary NAT port. After that port has
    // closed, packets can still arrive from another one.
    boolean moved = !punched && !connection.remotePorts().contains(sa.remotePort());
    var snapshot = snapshots.get(key);
    long in = snapshot != null && moved && timedOut ? snapshot.in() : IkeSaQueries.packetsIn(sa);
    long out = sa.packetsOut();
    if (snapshot == null || snapshot.in() != in || out < snapshot.out()) {
      snapshots.put(key, new CounterSnapshot(in, out, now, CounterSnapshot.NEVER, 0));
      waitingSince.remove(key);
      return;
    }
    boolean connecting = IkeSaQueries.isConnecting(sa);
    var path = probes.quality(peer.address());
    long waited = out == snapshot.out() ? 0 : now - waitingSince.computeIfAbsent(key, _ -> now);
    if (!connecting && out - snapshot.out() < UNANSWERED_THRESHOLD - 1 + path.attempts()) {
      return;
    }
    if (now - snapshot.since() < IDLE_MILLIS || (!connecting && waited < path.timeoutMillis())) {
      settled &= connecting;
      return;
    }
    if (!connecting && connection.initiator()) {
      unresponsive.add(peer.address());
    }
    if (punched) {
      // HolePuncher ends the attempts to establish a missing tunnel.
      boolean expires =
          connecting
              ? sa.initiator()
                  && (!connection.initiator() || PeerIkeSas.with(peer, observed).isEstablished())
              : connection.initiator();
      if (expires
          && (connecting ? now - snapshot.since() : waited)
              >= BEHIND_NAT_MILLIS + path.exchangeMillis()) {
        stale.add(key);
      } else if (in > 0
          && timedOut
          && waited >= PathQuality.STALL_MILLIS + path.exchangeMillis()
          && reauthenticated.add(key)) {
        // An initiator behind NAT ignores a new port, but accepts a new SA from it.
        actions.add(
            new IkeDaemonAction.Reauthenticate(
                peer.daemon(),
                sa.id(),
                sa.connection(),
                "no packets arrive, so the NAT port may have changed"));
      }
      return;
    }
    var endpoint =
        moved ? new IkeEndpoint(sa.remoteAddress(), connection.remotePort()) : IkeEndpoint.at(sa);
    ikeProbeTargets.add(endpoint);
    long replies = answers.getOrDefault(endpoint, 0L);
    if (snapshot.firstReplyCount() == CounterSnapshot.NEVER) {
      if (replies > 0) {
        snapshots.put(key, new CounterSnapshot(in, snapshot.out(), snapshot.since(), replies, out));
      }
      return;
    }
    replies -= snapshot.firstReplyCount() - 1;
    if (connecting
        ? isStuck(peer, key, replies, now - snapshot.since())
        : replies >= REQUIRED_REPLIES
            && out - snapshot.outAtFirstReply() >= UNANSWERED_WHILE_PROBING - 1 + path.attempts()
            && !awaitsItsRoute(peer, sa)) {
      stale.add(key);
    }
  }

  private boolean isStuck(PeerTunnelPlan peer, SaKey key, long replies, long ageMillis) {
    var earlier = staleAttempts.computeIfAbsent(peer.address(), _ -> new HashSet<>());
    int required =
        earlier.isEmpty() && ageMillis >= OLD_ATTEMPT_MILLIS
            ? REQUIRED_REPLIES
            : REQUIRED_REPLIES_CONNECTING << earlier.size();
    boolean stuck = earlier.contains(key) || replies >= required;
    if (stuck && earlier.size() < 3) {
      earlier.add(key);
    }
    return stuck;
  }

  /** Returns whether no tunnel is about to be considered unresponsive. */
  public boolean isSettled() {
    return settled;
  }

  private static boolean awaitsItsRoute(PeerTunnelPlan peer, IkeSa sa) {
    return peer.alternates().worker() != null
        && IkeSaQueries.isUsable(sa)
        && IkeSaQueries.packetsIn(sa) == 0
        && sa.age().compareTo(WORKER_ROUTE_DELAY) < 0;
  }

  /** Returns the endpoints to which IKE probes should be sent now. */
  public SortedSet<IkeEndpoint> ikeProbeTargets() {
    return new TreeSet<>(ikeProbeTargets);
  }

  /**
   * Returns the fabric addresses of peers to which packets are sent but from which no packets
   * arrive.
   */
  public SortedSet<IpAddress> unresponsivePeers() {
    return new TreeSet<>(unresponsive);
  }

  /** Returns whether the peer appears to have lost the IKE SA. */
  public boolean isStale(IkeDaemon daemon, IkeSa sa) {
    return stale.contains(new SaKey(daemon, sa.id()));
  }
}
