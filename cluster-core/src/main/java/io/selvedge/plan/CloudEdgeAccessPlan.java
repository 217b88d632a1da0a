// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import io.selvedge.model.PersistentSortedMap;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The part of a node's plan that handles traffic between cloud and edge, apart from tunnels and the
 * packet filter.
 *
 * @param gateways the node's own addresses in the pod network of another CNI plugin, one per IP
 *     family
 * @param connectorAddresses the corresponding addresses of the connectors, if this node reaches the
 *     connectors through that CNI plugin
 * @param connectorsByPrefix for each edge prefix, the connector addresses through which it is
 *     reachable, in order of preference
 * @param connectorsByRemotePrefix the same for each prefix of another cluster that the cloud's pods
 *     may reach
 * @param hosts the address translation for traffic between pods and hosts on the other side
 */
public record CloudEdgeAccessPlan(
    List<IpAddress> gateways,
    List<IpAddress> connectorAddresses,
    SortedMap<Cidr, List<IpAddress>> connectorsByPrefix,
    SortedMap<Cidr, List<IpAddress>> connectorsByRemotePrefix,
    NodeAddressNatPlan hosts) {

  public static final CloudEdgeAccessPlan NONE =
      new CloudEdgeAccessPlan(
          List.of(), List.of(), new TreeMap<>(), new TreeMap<>(), NodeAddressNatPlan.NONE);

  public CloudEdgeAccessPlan {
    gateways = List.copyOf(gateways);
    connectorAddresses = List.copyOf(connectorAddresses);
    connectorsByPrefix = PersistentSortedMap.copyOf(connectorsByPrefix);
    connectorsByRemotePrefix = ImmutableCopies.sortedMap(connectorsByRemotePrefix);
  }
}
