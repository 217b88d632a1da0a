// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.replication.trust.ObservedEndpoint;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The peers that a node can currently reach, and the addresses from which they connect. Gossip uses
 * these values to select neighbours and to publish observed addresses.
 *
 * @param peers the peers that are currently reachable
 * @param observedEndpoints on a connector, the source address and port from which each peer
 *     connects
 */
public record PeerReachability(
    SortedSet<RecordSubjectId> peers,
    SortedMap<RecordSubjectId, ObservedEndpoint> observedEndpoints) {
  public PeerReachability {
    peers = new TreeSet<>(peers);
    observedEndpoints = new TreeMap<>(observedEndpoints);
  }

  public static PeerReachability of(
      NodeNetworkPlan plan, IkeSaAndRouteSnapshot observed, Map<String, PeerPath> paths) {
    var peers = new TreeSet<RecordSubjectId>();
    var observedEndpoints = new TreeMap<RecordSubjectId, ObservedEndpoint>();
    for (var peer : plan.peers().values()) {
      var path = paths.get(peer.name());
      if (path != null && path.state() == PeerPath.State.UP) {
        peers.add(peer.peer());
      }
      var endpoint = endpoint(peer, observed.with(peer));
      if (endpoint != null) {
        observedEndpoints.put(peer.peer(), endpoint);
      }
    }
    return new PeerReachability(peers, observedEndpoints);
  }

  /**
   * Returns the endpoint from which a peer connects, or null if it is not known. Only a connector
   * observes endpoints, because it accepts tunnels from any address.
   */
  private static @Nullable ObservedEndpoint endpoint(PeerTunnelPlan peer, List<IkeSa> sas) {
    var connection = peer.connection();
    if (peer.kind() != PeerTunnelPlan.PeeringReason.CONNECTOR
        || connection == null
        || connection.initiator()) {
      return null;
    }
    return sas.stream()
        .filter(each -> each.connection().equals(connection.name()))
        .filter(each -> each.state() == IkeSa.State.ESTABLISHED)
        .filter(each -> each.remoteAddress().isRoutable()) // TCP tunnels arrive from loopback.
        .reduce(IkeSa::newer)
        .map(each -> new ObservedEndpoint(each.remoteAddress(), each.remotePort()))
        .orElse(null);
  }
}
