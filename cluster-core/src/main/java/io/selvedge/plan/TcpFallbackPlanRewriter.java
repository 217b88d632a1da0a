// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Rewrites a plan for TCP fallback when UDP to a connector is blocked. The IKE daemon then sends
 * its datagrams to a loopback address, and the node agent forwards them to the connector over TCP.
 */
public final class TcpFallbackPlanRewriter {
  /** The UDP port of every loopback endpoint for TCP fallback. */
  public static final int PORT = 4501;

  private TcpFallbackPlanRewriter() {}

  /**
   * Returns the loopback address for TCP fallback to a connector: 127.45 followed by the last two
   * bytes of the connector's fabric address.
   */
  public static IpAddress loopbackAddress(PeerTunnelPlan connector) {
    var fabric = connector.address().bytes().toArray();
    return IpAddress.of(new byte[] {127, 45, fabric[fabric.length - 2], fabric[fabric.length - 1]});
  }

  /**
   * Returns the plan with the tunnels to the given connectors moved to TCP, if the connectors offer
   * a TCP port. Returns the same plan if no tunnel moves.
   */
  public static NodeNetworkPlan of(NodeNetworkPlan plan, Set<RecordSubjectId> blocked) {
    var moved = new ArrayList<PeerTunnelPlan>();
    for (var connector : blocked) {
      var peer = plan.peers().get(connector);
      var overUdp = peer == null ? null : peer.connection();
      if (peer != null
          && overUdp != null
          && overUdp.initiator()
          && peer.alternates() instanceof TunnelFallbackOptions.ToConnector options
          && options.tcpPort() != 0) {
        moved.add(
            peer.withConnection(
                overUdp.withRemote(List.of(loopbackAddress(peer)), PORT),
                "over TCP port %d because UDP is blocked".formatted(options.tcpPort()),
                options.withUdpConnection(overUdp)));
      }
    }
    return plan.withConnectors(moved);
  }
}
