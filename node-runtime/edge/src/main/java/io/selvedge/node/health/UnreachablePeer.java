// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.plan.PeerTunnelPlan;

/**
 * A peer with a connectivity problem that needs to be diagnosed.
 *
 * @param probeTarget the source and destination of the affected health probes
 * @param wasReachable whether a probe to this target was ever answered; if not, the tunnel may
 *     still be starting
 */
record UnreachablePeer(
    PeerTunnelPlan peer, Kind kind, ProbeTarget probeTarget, boolean wasReachable) {
  /** The part of the connectivity to a peer that is failing. */
  enum Kind {
    TUNNEL,
    PING,

    /** TCP gets no response although pings are answered. */
    TCP,

    /** UDP gets no response although pings are answered. */
    UDP,

    /** The planned direct path is not established, so traffic uses the relay. */
    DIRECT_PATH
  }

  /**
   * Returns the key under which the diagnosis is cached, which is normally the peer's name. Peers
   * that have failed to initiate their tunnel share one key, because this node cannot distinguish
   * their failures.
   */
  String key() {
    var connection = peer.connection();
    return kind == Kind.TUNNEL && connection != null && !connection.initiator() ? "" : peer.name();
  }
}
