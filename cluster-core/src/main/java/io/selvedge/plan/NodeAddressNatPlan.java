// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.PersistentSortedSet;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The address translation that lets edge pods reach cloud hosts, and cloud pods reach edge hosts,
 * at their Kubernetes node addresses. A node address cannot be routed into a tunnel, because it may
 * be the tunnel's own endpoint. Packets are therefore sent to the gateway address of the node's pod
 * CIDR instead.
 *
 * @param pods the pod prefixes whose packets to {@code remoteGateways} are translated
 * @param remotePods the cloud's pod prefixes on an edge, or the edges' pod prefixes on a node in
 *     the cloud; must be {@linkplain Cidr#merged merged}
 * @param remoteGateways the gateway address for each node address of a remote host
 * @param localGateways the gateway address for each node address of the local node
 * @param senders the source addresses for packets to {@code remotePods} that do not come from a
 *     pod, such as NodePort traffic
 * @param apiRelay the forwarding of connections from edges to the Kubernetes API servers
 * @param otherClusters the pod prefixes of other clusters, whose traffic another CNI plugin must
 *     not masquerade
 */
public record NodeAddressNatPlan(
    SortedSet<Cidr> pods,
    SortedSet<Cidr> remotePods,
    SortedMap<IpAddress, IpAddress> remoteGateways,
    SortedMap<IpAddress, IpAddress> localGateways,
    List<IpAddress> senders,
    ApiServerRelay apiRelay,
    SortedSet<Cidr> otherClusters) {

  /**
   * The forwarding of {@link CloudPodNetworkSettings#API_RELAY_PORT} on a connector.
   *
   * @param gateways the connector's gateway addresses; empty on other nodes
   * @param servers the TCP port of each API server, by address
   */
  public record ApiServerRelay(List<IpAddress> gateways, SortedMap<IpAddress, Integer> servers) {
    static final ApiServerRelay NONE = new ApiServerRelay(List.of(), Collections.emptySortedMap());
  }

  static final NodeAddressNatPlan NONE =
      new NodeAddressNatPlan(
          new TreeSet<>(),
          new TreeSet<>(),
          new TreeMap<>(),
          new TreeMap<>(),
          List.of(),
          ApiServerRelay.NONE,
          new TreeSet<>());

  public NodeAddressNatPlan {
    pods = Collections.unmodifiableSortedSet(Cidr.merged(pods));
    remotePods = PersistentSortedSet.copyOf(remotePods);
    remoteGateways = PersistentSortedMap.copyOf(remoteGateways);
    localGateways = ImmutableCopies.sortedMap(localGateways);
    senders = List.copyOf(senders);
    otherClusters = Collections.unmodifiableSortedSet(Cidr.merged(otherClusters));
  }

  NodeAddressNatPlan withOtherClusters(SortedSet<Cidr> prefixes) {
    return new NodeAddressNatPlan(
        pods, remotePods, remoteGateways, localGateways, senders, apiRelay, prefixes);
  }

  public boolean isEmpty() {
    return remoteGateways.isEmpty()
        && localGateways.isEmpty()
        && senders.isEmpty()
        && otherClusters.isEmpty()
        && apiRelay.gateways().isEmpty();
  }
}
