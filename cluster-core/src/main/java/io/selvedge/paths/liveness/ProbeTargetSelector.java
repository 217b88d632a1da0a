// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.liveness;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PeerIkeSas;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan.IkeDaemon;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Finds the direct tunnels to probe, and those to probe immediately because their packets get no
 * response. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class ProbeTargetSelector {
  /**
   * The number of packets sent without any inbound packet after which a tunnel without loss is
   * suspect. Opening a connection takes fewer packets.
   */
  static final int UNANSWERED_THRESHOLD = 3;

  /** The minimum time between two suspicions, which one-way traffic causes constantly. */
  static final long COOLDOWN_MILLIS = 30_000;

  private final ProbeReplyLog probes;
  private final Map<IpAddress, TunnelPacketCounters> counters = new HashMap<>();
  private final Map<IpAddress, Long> suspectedAt = new HashMap<>();
  private final SortedSet<IpAddress> unanswered = new TreeSet<>();

  /** The packet counters of a peer's tunnels at the time when the last inbound packet was seen. */
  private record TunnelPacketCounters(long in, long out) {}

  public ProbeTargetSelector(ProbeReplyLog probes) {
    this.probes = probes;
  }

  /** Returns the fabric addresses of the peers to probe continuously from now on. */
  public SortedSet<IpAddress> step(NodeNetworkPlan plan, IkeSaAndRouteSnapshot observed, long now) {
    var established = new TreeSet<IpAddress>();
    unanswered.clear();
    suspectedAt.values().removeIf(at -> now - at >= COOLDOWN_MILLIS);
    for (var peer : plan.peers().values()) {
      var tunnels = PeerIkeSas.with(peer, observed);
      if (peer.daemon() == IkeDaemon.DIRECT && tunnels.isEstablished()) {
        established.add(peer.address());
        checkTraffic(peer.address(), tunnels, now);
      }
    }
    counters.keySet().retainAll(established);
    return established;
  }

  /** Returns the peers that became suspect in the last step. */
  public SortedSet<IpAddress> unanswered() {
    return unanswered;
  }

  private void checkTraffic(IpAddress peer, PeerIkeSas tunnels, long now) {
    long in = tunnels.packets(IkeSa.ChildSa::packetsIn);
    long out = tunnels.packets(IkeSa.ChildSa::packetsOut);
    var last = counters.get(peer);
    if (last == null || last.in() != in || out < last.out()) {
      counters.put(peer, new TunnelPacketCounters(in, out));
    } else if (out - last.out() >= UNANSWERED_THRESHOLD - 1 + probes.quality(peer).attempts()
        && suspectedAt.putIfAbsent(peer, now) == null) {
      unanswered.add(peer);
    }
  }
}
