// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Describes the pod network in the cloud. All nodes receive this summary, because edges do not
 * store the grants of individual cloud hosts.
 *
 * @param cni the CNI plugin that attaches cloud pods
 * @param pods the CIDRs of cloud pods; may omit a connector's CIDRs if Selvedge is the CNI plugin
 * @param hosts maps the Kubernetes address of each cloud host to its {@link Cidr#gateway gateway};
 *     empty if no host is reached by its Kubernetes address
 * @param apiServers the TCP port of each Kubernetes API server, by address
 */
public record CloudPodNetworkSettings(
    Cni cni,
    SortedSet<Cidr> pods,
    SortedMap<IpAddress, IpAddress> hosts,
    SortedMap<IpAddress, Integer> apiServers) {

  /**
   * The TCP port at a connector's gateway address that the connector forwards to the {@link
   * #apiServers}, because edges usually have no route to them.
   */
  public static final int API_RELAY_PORT = 7950;

  /** The network of a cloud that consists only of connectors. */
  public static final CloudPodNetworkSettings NONE =
      new CloudPodNetworkSettings(Cni.SELVEDGE, new TreeSet<>(), new TreeMap<>(), new TreeMap<>());

  public CloudPodNetworkSettings {
    pods = ImmutableCopies.sortedSet(pods);
    hosts = ImmutableCopies.sortedMap(hosts);
    apiServers = ImmutableCopies.sortedMap(apiServers);
  }

  /** The CNI plugin that provides the pod network in the cloud. */
  public enum Cni {
    SELVEDGE,
    FLANNEL,
    CALICO;

    @Override
    public String toString() {
      return EnumNames.lower(this);
    }
  }

  /**
   * Returns whether a CNI plugin other than Selvedge attaches the node's pods and routes their
   * traffic within the cloud.
   */
  public boolean usesForeignCni(Payload.NodeGrant node) {
    return cni != Cni.SELVEDGE && !node.isEdge();
  }

  /**
   * Returns the addresses to probe in order to test whether a node's pods are reachable, one per IP
   * family.
   */
  public List<IpAddress> probeAddresses(Payload.NodeGrant node) {
    var byFamily = new TreeMap<Boolean, IpAddress>();
    for (var cidr : node.podCidrs()) {
      var probe = usesForeignCni(node) ? cidr.gateway() : cidr.probeAddress();
      if (probe != null) {
        byFamily.putIfAbsent(probe.isV6(), probe);
      }
    }
    return List.copyOf(byFamily.values());
  }
}
