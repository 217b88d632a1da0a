// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordSubjectId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The members of a node's Communities that are {@link NodeNetworkPlan#peers} only while they are
 * {@link PeerUsage#wanted} (ADR 25). The packet filter always allows them.
 *
 * @param peers all such members, whether or not they are in use
 * @param neighbours the members that stay connected so that gossip needs no cloud
 * @param routes the routes that discard the packets for which no tunnel has a route
 * @param offline see {@link PeerUsage#offline}
 */
public record OnDemandPeers(
    PersistentSortedMap<RecordSubjectId, Peer> peers,
    Set<RecordSubjectId> neighbours,
    List<KernelIpResource.Route> routes,
    Set<RecordSubjectId> offline) {
  public static final OnDemandPeers NONE =
      new OnDemandPeers(PersistentSortedMap.empty(), Set.of(), List.of(), Set.of());

  /**
   * The addresses by which a packet is attributed to a peer.
   *
   * @param address the fabric address
   * @param publicAddresses the underlay addresses at which the peer accepts IKE on {@code port}
   * @param sources the underlay addresses from which the peer may send
   */
  public record Peer(
      IpAddress address,
      SortedSet<Cidr> pods,
      List<IpAddress> publicAddresses,
      int port,
      List<IpAddress> sources) {
    static Peer of(TunnelEndpointNode end, SortedSet<Cidr> pods) {
      var reachable = DirectPath.NodePublicEndpoint.of(end);
      var sources = new ArrayList<>(reachable.addresses());
      Stream.ofNullable(end.observation()).forEach(each -> sources.add(each.payload().address()));
      Stream.ofNullable(end.mapping()).forEach(each -> sources.add(each.payload().address()));
      return new Peer(
          end.payload().fabricAddress(),
          pods,
          reachable.addresses(),
          reachable.port() == 0 ? IpsecResource.Connection.NAT_PORT : reachable.port(),
          List.copyOf(sources));
    }
  }

  public boolean contains(@Nullable RecordSubjectId node) {
    return node != null && peers.containsKey(node);
  }
}
