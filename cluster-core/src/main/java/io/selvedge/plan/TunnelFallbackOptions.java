// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import io.selvedge.model.NatMapping;
import io.selvedge.plan.IpResource.Route;
import io.selvedge.plan.IpsecResource.Connection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The options for reaching a peer other than by its default tunnel: hole punching, TCP fallback,
 * IKE workers and relay edges.
 *
 * @param usesOtherConnector on a connector, whether the peer reports other active connectors, which
 *     then forward its packets
 * @param punch the NAT mappings for UDP hole punching; null unless the tunnel crosses two NATs
 * @param tcpPort the connector's port for TCP fallback when UDP is blocked; 0 if there is none
 * @param overUdp the regular UDP connection while the tunnel uses TCP fallback; otherwise null
 * @param assigned the connector's IKE worker for this tunnel; null if there is none
 * @param relays whether the peer is an edge that relays traffic for this node
 * @param edgeRelayRoutes the routes that send packets for the peer's fabric address through a relay
 *     edge
 * @param endToEnd the tunnel between the fabric addresses of two edges, which transports their pod
 *     traffic while it is relayed; null for other peers
 * @param barred local addresses that tunnels to the peer must not use, because their uplinks have
 *     exhausted their data budgets
 */
public record TunnelFallbackOptions(
    boolean usesOtherConnector,
    @Nullable HolePunchMappings punch,
    int tcpPort,
    @Nullable Connection overUdp,
    @Nullable IkeWorkerAssignment assigned,
    boolean relays,
    List<Route> edgeRelayRoutes,
    @Nullable PeerPlan endToEnd,
    List<IpAddress> barred) {
  public static final TunnelFallbackOptions NONE = relayed(List.of(), null);

  public TunnelFallbackOptions {
    edgeRelayRoutes = List.copyOf(edgeRelayRoutes);
    barred = List.copyOf(barred);
  }

  static TunnelFallbackOptions relayed(List<Route> edgeRelayRoutes, @Nullable PeerPlan endToEnd) {
    return new TunnelFallbackOptions(
        false, null, 0, null, null, false, edgeRelayRoutes, endToEnd, List.of());
  }

  TunnelFallbackOptions withUdpConnection(Connection udp) {
    return new TunnelFallbackOptions(
        false, punch, tcpPort, udp, assigned, relays, edgeRelayRoutes, endToEnd, barred);
  }

  TunnelFallbackOptions withBarred(List<IpAddress> own) {
    return new TunnelFallbackOptions(
        usesOtherConnector,
        punch,
        tcpPort,
        overUdp,
        assigned,
        relays,
        edgeRelayRoutes,
        endToEnd,
        own);
  }

  /**
   * The IKE worker assigned to a tunnel, and the UDP port of the main IKE daemon, which is used
   * while the worker is unreachable.
   */
  public record IkeWorkerAssignment(IkeWorkerDaemon worker, int mainPort) {}

  /** The external NAT mappings of the two ends of a hole-punched tunnel. */
  public record HolePunchMappings(NatMapping local, NatMapping remote) {}
}
