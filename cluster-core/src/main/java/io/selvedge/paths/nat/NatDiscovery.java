// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.nat;

import io.selvedge.model.IpAddress;
import io.selvedge.model.NatMapping;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.IkeSaQueries;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PeerIkeSas;
import io.selvedge.paths.StunResult;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Discovers the NAT mapping of the port used for direct tunnels, by sending STUN requests to public
 * nodes to which a tunnel is established. The requests also keep the mapping alive. Only a node
 * that has a peer behind another NAT sends requests. Not thread-safe. Times are milliseconds on a
 * monotonic clock.
 */
public final class NatDiscovery {
  /**
   * The delay before the first STUN request, which is long enough to learn that a peer has a public
   * address and needs no NAT traversal.
   */
  public static final long INITIAL_DELAY_MILLIS = 3_000;

  /** The interval between STUN requests, which is shorter than the idle timeout of NAT mappings. */
  public static final long REFRESH_MILLIS = 20_000;

  private static final long TIMEOUT_MILLIS = 900;

  /**
   * The number of consecutive unanswered STUN requests that are sent without waiting for the
   * refresh interval.
   */
  private static final int FAST_ATTEMPTS = 4;

  /**
   * The number of STUN servers to query. Two servers reveal whether the mapped port depends on the
   * destination.
   */
  private static final int MAX_STUN_SERVERS = 2;

  private final ProbeReplyLog probes;
  private final Map<IpAddress, StunResult> answers = new TreeMap<>();
  private Set<IpAddress> queried = Set.of();
  private boolean needed;
  private long due;
  private long queriedAt;
  private int unanswered;
  private @Nullable NatMapping mapping;

  /** The peers behind NAT whose probes time out, which a changed mapping would explain. */
  private Set<IpAddress> failing = Set.of();

  public NatDiscovery(ProbeReplyLog probes) {
    this.probes = probes;
  }

  /** Records a STUN response and returns whether it was the last outstanding response. */
  public boolean onStunResult(StunResult result) {
    return queried.contains(result.server())
        && answers.put(result.server(), result) == null
        && answers.size() == queried.size();
  }

  /**
   * Advances NAT discovery and returns the STUN servers to query now.
   *
   * @param link the quality of the path to the connector
   */
  public SortedSet<IpAddress> step(
      NodeNetworkPlan plan,
      IkeSaAndRouteSnapshot observed,
      Set<IpAddress> unresponsive,
      PathQuality link,
      long now) {
    boolean needs =
        plan.peers().values().stream()
            .anyMatch(peer ->
                (peer.kind() == PeerTunnelPlan.PeeringReason.COMMUNITY || peer.isRemoteEdge())
                    && (peer.connection() == null || peer.alternates().punch() != null));
    if (needs && !needed) {
      due = now + INITIAL_DELAY_MILLIS;
      unanswered = 0;
    }
    needed = needs;
    if (!queried.isEmpty()
        && (answers.size() == queried.size()
            || now - queriedAt >= Math.max(TIMEOUT_MILLIS, link.timeoutMillis()))) {
      finishRound(now);
    }
    var before = failing;
    failing =
        plan.peers().values().stream()
            .filter(peer -> peer.alternates().punch() != null)
            .map(PeerTunnelPlan::address)
            .filter(probes::hasTimedOut)
            .collect(Collectors.toSet());
    if (!before.containsAll(failing)) {
      due = now;
      unanswered = 0;
    }
    if (!needed || now < due || !queried.isEmpty()) {
      return new TreeSet<>();
    }
    var stunServers = stunServers(plan, observed, unresponsive);
    queried = stunServers;
    queriedAt = now;
    return stunServers;
  }

  private void finishRound(long now) {
    unanswered = answers.isEmpty() ? unanswered + 1 : 0;
    due = answers.isEmpty() && unanswered < FAST_ATTEMPTS ? now : now + REFRESH_MILLIS;
    var known = mapping;
    if (!answers.isEmpty()) {
      var first = answers.values().iterator().next();
      boolean varied = known != null && known.varies() && known.address().equals(first.address());
      boolean varies =
          answers.size() == 1
              ? varied
              : answers.values().stream().anyMatch(each -> each.port() != first.port());
      // A destination-dependent port is useless to peers, so a change of that port is not
      // published.
      mapping = varies && varied ? known : new NatMapping(first.address(), first.port(), varies);
    }
    answers.clear();
    queried = Set.of();
  }

  private static SortedSet<IpAddress> stunServers(
      NodeNetworkPlan plan, IkeSaAndRouteSnapshot observed, Set<IpAddress> unresponsive) {
    return plan.peers().values().stream()
        .filter(peer -> hasPublicResponder(peer) && !unresponsive.contains(peer.address()))
        .sorted(Comparator.comparing(PeerTunnelPlan::daemon))
        .flatMap(peer ->
            PeerIkeSas.with(peer, observed).planned().stream()
                .filter(_ -> Objects.requireNonNull(peer.connection()).initiator()))
        .map(IkeSa::remoteAddress)
        .filter(address -> !address.isV6() && address.isRoutable())
        .distinct()
        .limit(MAX_STUN_SERVERS)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Returns the peers that may send STUN requests to this node, as a map from each peer's source
   * address to the local address that serves it.
   */
  public static Map<IpAddress, IpAddress> stunClients(
      NodeNetworkPlan plan, IkeSaAndRouteSnapshot observed) {
    var stunClients = new HashMap<IpAddress, IpAddress>();
    for (var peer : plan.peers().values()) {
      var connection = peer.connection();
      if (connection != null && !connection.initiator() && hasPublicResponder(peer)) {
        for (var each : observed.with(peer)) {
          if (IkeSaQueries.isUsable(each)
              && !each.remoteAddress().isV6()
              && each.remoteAddress().isRoutable()) {
            stunClients.put(each.remoteAddress(), each.localAddress());
          }
        }
      }
    }
    return stunClients;
  }

  /**
   * Returns whether the responder of the tunnel to this peer has a public address. An edge of
   * another cluster is neither trusted as a STUN server nor served as a client.
   */
  private static boolean hasPublicResponder(PeerTunnelPlan peer) {
    return peer.via() == PeerTunnelPlan.PathType.DIRECT
        && peer.alternates().punch() == null
        && !peer.isRemoteEdge();
  }

  /** Returns this node's NAT mapping, or null if it is not known yet. */
  public @Nullable NatMapping mapping() {
    return mapping;
  }

  public boolean isSettled() {
    return queried.isEmpty() && (!needed || mapping != null || unanswered >= FAST_ATTEMPTS);
  }
}
