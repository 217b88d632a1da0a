// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The desired state that the operator declared, independent of its source: fabric settings, nodes,
 * Communities, services and network policies. The maps are keyed by name, and services by {@code
 * namespace/name}.
 *
 * @param nodeLabels the labels of each declared node; not part of {@link #nodes}, so that a label
 *     without an effect reaches neither the entities nor the journal
 * @param revokeAfterOffline the time after which an offline edge is revoked; zero for never
 */
public record Intent(
    FabricIntent fabric,
    SortedMap<String, NodeIntent> nodes,
    SortedMap<String, CommunityIntent> communities,
    SortedMap<String, ServiceIntent> services,
    ClusterSetIntent clusterSet,
    PolicyIntent policies,
    SortedMap<String, Map<String, String>> nodeLabels,
    Duration revokeAfterOffline) {

  /** The label that marks a node as expected to be offline if its value is {@code true}. */
  private static final String EXPECTED_OFFLINE_LABEL = "selvedge.io/expected-offline";

  /** The label that marks a node as a spare if its value is {@code true}. */
  public static final String SPARE_LABEL = "selvedge.io/spare";

  public Intent {
    nodeLabels = PersistentSortedMap.copyOf(nodeLabels);
    nodes = PersistentSortedMap.copyOf(nodes);
    communities = PersistentSortedMap.copyOf(communities);
    services = PersistentSortedMap.copyOf(services);
  }

  /** Creates an intent whose nodes have no labels. */
  public Intent(
      FabricIntent fabric,
      SortedMap<String, NodeIntent> nodes,
      SortedMap<String, CommunityIntent> communities,
      SortedMap<String, ServiceIntent> services,
      ClusterSetIntent clusterSet,
      PolicyIntent policies) {
    this(
        fabric, nodes, communities, services, clusterSet, policies, new TreeMap<>(), Duration.ZERO);
  }

  /** Returns the labels of a node, or none if the node is not declared. */
  public Map<String, String> labels(String node) {
    return nodeLabels.getOrDefault(node, Map.of());
  }

  /** Returns whether a node is a spare, or is labelled as expected to be offline. */
  public boolean isExpectedOffline(String node) {
    return isExpectedOffline(labels(node));
  }

  /** Returns whether the labels of a node make its outages normal. */
  public static boolean isExpectedOffline(Map<String, String> labels) {
    return "true".equals(labels.get(EXPECTED_OFFLINE_LABEL))
        || "true".equals(labels.get(SPARE_LABEL));
  }

  /** Returns this intent with the given Communities and cluster set. */
  public Intent with(SortedMap<String, CommunityIntent> others, ClusterSetIntent set) {
    return new Intent(
        fabric, nodes, others, services, set, policies, nodeLabels, revokeAfterOffline);
  }

  /** Returns this intent without some nodes, which also leave their Communities. */
  public Intent withoutNodes(Collection<String> names) {
    var remaining = PersistentSortedMap.copyOf(nodes);
    var removedMembers = new HashSet<String>();
    for (var node : names) {
      if (remaining.containsKey(node)) {
        remaining = remaining.with(node, null);
        removedMembers.add(fabric.cluster() + "." + node);
      }
    }
    if (removedMembers.isEmpty()) {
      return this;
    }
    var reduced = PersistentSortedMap.copyOf(communities);
    for (var community : communities.values()) {
      var members = new TreeSet<>(community.members());
      if (members.removeIf(removedMembers::contains)) {
        reduced =
            reduced.with(
                community.name(),
                new CommunityIntent(
                    community.name(), members, community.selection(), community.keepConnected()));
      }
    }
    return new Intent(
        fabric, remaining, reduced, services, clusterSet, policies, nodeLabels, revokeAfterOffline);
  }

  /** Returns this intent with the given network policies. */
  public Intent withPolicies(PolicyIntent other) {
    return new Intent(
        fabric, nodes, communities, services, clusterSet, other, nodeLabels, revokeAfterOffline);
  }

  /**
   * The desired state from the {@code LabFabricDescription} manifest. Connectors are identified by
   * node name.
   *
   * @param podPools the pools from which an edge without pod CIDRs is allocated one CIDR per IP
   *     family
   * @param fabricCidr the range for the nodes' fabric addresses; null lets the authority choose
   */
  public record FabricIntent(
      String cluster,
      SortedSet<Cidr> clusterCidrs,
      SortedSet<Cidr> serviceCidrs,
      SortedMap<String, List<IpAddress>> connectors,
      SortedSet<PodPool> podPools,
      @Nullable Cidr fabricCidr,
      CloudPodNetworkSettings cloud,
      ConnectorPorts ports,
      FabricDnsSettings dns,
      boolean requirePostQuantum) {

    public FabricIntent {
      podPools = ImmutableCopies.sortedSet(podPools);
      clusterCidrs = ImmutableCopies.sortedSet(clusterCidrs);
      serviceCidrs = ImmutableCopies.sortedSet(serviceCidrs);
      connectors = ImmutableCopies.sortedMap(connectors);
    }
  }

  /**
   * A pool of pod addresses that is allocated to nodes in subnets with prefix length {@code
   * maskSize}.
   */
  public record PodPool(Cidr cidr, int maskSize) implements Comparable<PodPool> {
    public PodPool {
      if (maskSize <= cidr.length() || maskSize > cidr.base().bits()) {
        throw new IllegalArgumentException(
            "the node mask size for %s must be between %d and %d, got %d"
                .formatted(cidr, cidr.length() + 1, cidr.base().bits(), maskSize));
      }
    }

    @Override
    public int compareTo(PodPool other) {
      int byCidr = cidr.compareTo(other.cidr);
      return byCidr != 0 ? byCidr : Integer.compare(maskSize, other.maskSize);
    }
  }

  /**
   * The desired state from a {@code Node} manifest.
   *
   * @param uid empty if the manifest has no UID; the authority then generates and stores one
   * @param site the site label, or the name of the node if the label is missing or empty
   * @param blocks the Calico IPAM blocks that contain the node's pods, regardless of {@code
   *     podCidrs}; Selvedge does not allocate these
   * @param publicPort see {@link Payload.NodeGrant#publicPort}
   */
  public record NodeIntent(
      String name,
      String uid,
      SortedSet<NodeRole> roles,
      String site,
      String zone,
      String region,
      SortedSet<Cidr> podCidrs,
      List<IpAddress> publicAddresses,
      SortedSet<Cidr> blocks,
      CloudToEdgeAccessSettings cloudAccess,
      int publicPort) {
    public static final String SITE = "selvedge.io/site";
    public static final String ZONE = "topology.kubernetes.io/zone";
    public static final String REGION = "topology.kubernetes.io/region";

    public NodeIntent {
      site = site.isEmpty() ? name : site;
      roles = ImmutableCopies.sortedSet(roles);
      podCidrs = ImmutableCopies.sortedSet(podCidrs);
      publicAddresses = List.copyOf(publicAddresses);
      blocks = ImmutableCopies.sortedSet(blocks);
    }

    /**
     * Returns whether Calico attaches the node's pods although the Fabric does not declare Calico
     * as its cloud CNI.
     */
    public boolean usesUndeclaredCalico() {
      return !blocks.isEmpty();
    }
  }

  /**
   * The desired state from a {@code Community} manifest. Members are written as {@code
   * cluster.node}.
   *
   * @param members the listed and the selected members; empty if the selection is split, because
   *     each part is a Community of its own
   * @param keepConnected whether the members keep their tunnels even if no pod uses them
   */
  public record CommunityIntent(
      String name,
      SortedSet<String> members,
      CommunityNodeSelector selection,
      boolean keepConnected) {
    public CommunityIntent {
      members = ImmutableCopies.sortedSet(members);
    }

    public CommunityIntent(String name, SortedSet<String> members) {
      this(name, members, CommunityNodeSelector.NONE, false);
    }
  }

  /**
   * The desired state of a service and its pods.
   *
   * @param spec the service without its pods
   * @param podsByNode the pods by node name; endpoints that run on no node are under the empty name
   */
  public record ServiceIntent(
      ServiceSpec spec, SortedMap<String, SortedSet<ServiceSpec.Pod>> podsByNode) {
    public ServiceIntent {
      podsByNode = ImmutableCopies.sortedMap(podsByNode, ImmutableCopies::sortedSet);
    }

    public int pods() {
      return podsByNode.values().stream().mapToInt(Set::size).sum();
    }
  }

  /** Returns this intent with the given services. */
  public Intent withServices(SortedMap<String, ServiceIntent> other) {
    return new Intent(
        fabric, nodes, communities, other, clusterSet, policies, nodeLabels, revokeAfterOffline);
  }
}
