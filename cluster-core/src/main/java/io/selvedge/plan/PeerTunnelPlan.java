// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.KernelIpResource.Route;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The planned tunnel and routes from a node to one peer.
 *
 * @param address the address to which probes are sent: the peer's fabric address, or the gateway of
 *     a remote edge's pod CIDR
 * @param pods the probe addresses in the peer's pod network, one per IP family; empty if no pods
 *     are reachable through this tunnel
 * @param via the kind of path that {@code connection} provides once it is established
 * @param routes the routes to install while the tunnel is established and healthy; empty if the
 *     peer is reachable only through a relay
 * @param connection the IKE connection; null if the peer is reachable only through a relay
 */
public record PeerTunnelPlan(
    RecordSubjectId peer,
    String name,
    PeeringReason kind,
    IpAddress address,
    List<IpAddress> pods,
    PathType via,
    @Nullable Connection connection,
    List<Route> routes,
    PlanEntryExplanation reason,
    TunnelFallbackOptions alternates) {
  public PeerTunnelPlan {
    pods = List.copyOf(pods);
    routes = List.copyOf(routes);
  }

  /** Returns the peer's addresses in the underlay, or none if the peer initiates. */
  public List<IpAddress> remoteAddresses() {
    var endpoints = alternates.endpoints();
    return endpoints != null
        ? endpoints.addresses()
        : connection == null ? List.of() : connection.remoteAddresses();
  }

  /** Returns the UDP ports of the peer's IKE daemon that this node prefers. */
  public List<Integer> remotePorts() {
    var endpoints = alternates.endpoints();
    return endpoints != null
        ? endpoints.candidates().getFirst().ikePorts()
        : connection == null ? List.of() : connection.remotePorts();
  }

  /** Returns the tunnel that tests another endpoint of a connector, or null. */
  public @Nullable PeerTunnelPlan trial() {
    var endpoints = alternates.endpoints();
    return endpoints != null ? endpoints.trial() : null;
  }

  public TunnelFallbackOptions.Relayed relayed() {
    return alternates.relayed();
  }

  PeerTunnelPlan with(Connection newConnection, TunnelFallbackOptions newAlternates) {
    return new PeerTunnelPlan(
        peer, name, kind, address, pods, via, newConnection, routes, reason, newAlternates);
  }

  /** Returns a copy without the direct tunnel. */
  PeerTunnelPlan onlyRelayed() {
    return new PeerTunnelPlan(
        peer, name, kind, address, pods, PathType.RELAY, null, List.of(), reason, relayed());
  }

  /** The reason why two nodes are peers. */
  public enum PeeringReason {
    /**
     * One of the nodes is a connector. This tunnel is always planned, and it also serves as the
     * relay.
     */
    CONNECTOR,
    /**
     * The nodes are members of the same Community. Traffic uses the relay until the direct tunnel
     * is established.
     */
    COMMUNITY,
    /**
     * The tunnel is used only for control traffic such as gossip, so that sites without a common
     * Community can still exchange records.
     */
    BACKBONE,
    /**
     * The peer is an edge of another cluster in the same shared Community. The tunnel transports
     * only pod traffic. Such peers are in {@link RemoteClusterPathPlan#edges}.
     */
    REMOTE_EDGE,

    /** The tunnel between two edges through a relay; see {@link TunnelFallbackOptions.Relayed}. */
    END_TO_END;

    /** Returns the IKE daemon that manages tunnels of this kind. */
    public IkeDaemon daemon() {
      return switch (this) {
        case CONNECTOR -> IkeDaemon.RELAY;
        case END_TO_END -> IkeDaemon.END_TO_END;
        default -> IkeDaemon.DIRECT;
      };
    }
  }

  /** The IKE daemons of a node. */
  public enum IkeDaemon {
    /** Manages the tunnels between nodes and connectors. */
    RELAY,
    /**
     * Manages the direct tunnels that bypass the relay. Traffic uses such a tunnel only after it
     * has answered probes.
     */
    DIRECT,
    /** Manages the tunnels between edges that pass through a relay. */
    END_TO_END
  }

  public boolean isRemoteEdge() {
    return kind == PeeringReason.REMOTE_EDGE;
  }

  /** Returns the route to the probed {@link #address}, or null if no tunnel is planned. */
  public KernelIpResource.@Nullable Route probedRoute() {
    return routes.stream().filter(route -> route.to().contains(address)).findFirst().orElse(null);
  }

  /** Returns the IKE daemon that manages the tunnel to this peer. */
  public IkeDaemon daemon() {
    return kind.daemon();
  }

  /**
   * The kind of path to a peer: over the site's LAN, directly between sites, or through a relay.
   */
  public enum PathType {
    LAN,
    DIRECT,
    RELAY
  }
}
