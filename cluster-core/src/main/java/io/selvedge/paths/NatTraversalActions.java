// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.ConnectorEndpoint;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;

/**
 * The NAT traversal and forwarding work that a node must do outside its tunnels so that the tunnels
 * can be established.
 *
 * @param punches the endpoints to which one hole punching datagram must be sent now, from the port
 *     of the direct tunnels
 * @param stunServers the STUN servers to query now for the mapping of that port
 * @param stunClients the source address of each peer that may send STUN requests to this node,
 *     mapped to the local address that serves it
 * @param forwards each loopback UDP endpoint, mapped to the connector's endpoint to which its
 *     datagrams are forwarded
 * @param serverNames the host name of each endpoint whose connector has one
 * @param uplinks the local addresses from which to reach connectors; empty if the host's routes
 *     decide
 */
public record NatTraversalActions(
    SortedSet<IkeEndpoint> punches,
    SortedSet<IpAddress> stunServers,
    Map<IpAddress, IpAddress> stunClients,
    Map<IkeEndpoint, ConnectorEndpoint> forwards,
    Map<ConnectorEndpoint, String> serverNames,
    Set<IpAddress> uplinks) {
  public NatTraversalActions {
    punches = ImmutableCopies.sortedSet(punches);
    stunServers = ImmutableCopies.sortedSet(stunServers);
    stunClients = Map.copyOf(stunClients);
    forwards = Map.copyOf(forwards);
    uplinks = Set.copyOf(uplinks);
  }
}
