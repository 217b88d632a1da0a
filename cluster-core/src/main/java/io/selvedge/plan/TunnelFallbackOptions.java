// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import io.selvedge.model.NatMapping;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.KernelIpResource.Route;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The options for reaching a peer other than by its default tunnel. */
public sealed interface TunnelFallbackOptions {
  /** The options of a tunnel of which one end is a connector. */
  record ToConnector(
      boolean usesOtherConnector,
      int tcpPort,
      @Nullable Connection overUdp,
      @Nullable IkeWorkerAssignment assigned,
      List<IpAddress> barred)
      implements TunnelFallbackOptions {
    ToConnector withUdpConnection(Connection udp) {
      return new ToConnector(false, tcpPort, udp, assigned, barred);
    }
  }

  /** The options of a tunnel that bypasses the connectors. */
  record Direct(
      @Nullable HolePunchMappings punch, boolean relays, Relayed relayed, List<IpAddress> barred)
      implements TunnelFallbackOptions {}

  /**
   * The options for relaying traffic to a peer.
   *
   * @param edgeRelayRoutes the routes to the peer's fabric address through a relay edge
   * @param endToEnd the tunnel between the fabric addresses of two edges, which transports their
   *     pod traffic while it is relayed; null for other peers
   */
  record Relayed(List<Route> edgeRelayRoutes, @Nullable PeerTunnelPlan endToEnd)
      implements TunnelFallbackOptions {
    public static final Relayed NONE = new Relayed(List.of(), null);

    @Override
    public Relayed relayed() {
      return this;
    }
  }

  default Relayed relayed() {
    return Relayed.NONE;
  }

  /** Returns, on a connector, whether other connectors forward the peer's packets. */
  default boolean usesOtherConnector() {
    return false;
  }

  /** Returns the connector's port for TCP fallback, or 0. */
  default int tcpPort() {
    return 0;
  }

  /** Returns the regular UDP connection while the tunnel uses TCP fallback. */
  default @Nullable Connection overUdp() {
    return null;
  }

  default @Nullable IkeWorkerAssignment assigned() {
    return null;
  }

  /** Returns the NAT mappings if the tunnel crosses two NATs. */
  default @Nullable HolePunchMappings punch() {
    return null;
  }

  /** Returns whether the peer is an edge that relays traffic for this node. */
  default boolean relays() {
    return false;
  }

  /** Returns the local addresses whose uplinks have exhausted their data budgets. */
  default List<IpAddress> barred() {
    return List.of();
  }

  default TunnelFallbackOptions withBarred(List<IpAddress> own) {
    return switch (this) {
      case ToConnector to ->
          new ToConnector(to.usesOtherConnector, to.tcpPort, to.overUdp, to.assigned, own);
      case Direct to -> new Direct(to.punch, to.relays, to.relayed, own);
      case Relayed _ -> this;
    };
  }

  /**
   * The IKE worker assigned to a tunnel, and the UDP port of the main IKE daemon, which is used
   * while the worker is unreachable.
   */
  record IkeWorkerAssignment(IkeWorkerDaemon worker, int mainPort) {}

  /** The external NAT mappings of the two ends of a hole-punched tunnel. */
  record HolePunchMappings(NatMapping local, NatMapping remote) {}
}
