// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import io.selvedge.model.NatMapping;
import io.selvedge.plan.KernelIpResource.Route;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The options for reaching a peer other than by its default tunnel. */
public sealed interface TunnelFallbackOptions {
  /**
   * The options of a tunnel of which one end is a connector.
   *
   * @param endpoints null at the end that does not initiate, and without a usable address
   */
  record ToConnector(
      boolean usesOtherConnector,
      int tcpPort,
      @Nullable ConnectorEndpoints endpoints,
      @Nullable IkeWorkerDaemon worker,
      List<IpAddress> barred)
      implements TunnelFallbackOptions {}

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

  /** Returns the connector's port for TCP encapsulation, or 0. */
  default int tcpPort() {
    return 0;
  }

  default @Nullable ConnectorEndpoints endpoints() {
    return null;
  }

  /** Returns the IKE worker of the connector that is assigned to the tunnel. */
  default @Nullable IkeWorkerDaemon worker() {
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
          new ToConnector(to.usesOtherConnector, to.tcpPort, to.endpoints, to.worker, own);
      case Direct to -> new Direct(to.punch, to.relays, to.relayed, own);
      case Relayed _ -> this;
    };
  }

  /** The external NAT mappings of the two ends of a hole-punched tunnel. */
  record HolePunchMappings(NatMapping local, NatMapping remote) {}
}
