// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredManifestObject.OfCalicoBlock;
import io.selvedge.intent.DeclaredManifestObject.OfCalicoPool;
import io.selvedge.intent.DeclaredManifestObject.OfFabric;
import io.selvedge.intent.DeclaredManifestObject.OfNode;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.ServiceSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Derives the cloud network settings from the accepted Nodes, and determines each node's roles, pod
 * CIDRs and cloud access under the cloud's CNI.
 */
final class CloudNetworkAssembler {

  /** The space for cloud prefixes and addresses in the fabric settings record, in bytes. */
  private static final int MAX_BYTES = 12 * 1024;

  /**
   * The maximum encoding overhead of one prefix or address in the fabric settings record, in bytes.
   */
  private static final int ENTRY_OVERHEAD = 7;

  private static final int MAX_API_SERVERS = 16;

  private final EffectiveManifestObjects objects;
  private final OfFabric fabric;
  private final List<OfNode> nodes;
  private final Map<IpAddress, Long> addressCounts;

  CloudNetworkAssembler(EffectiveManifestObjects objects, OfFabric fabric) {
    this.objects = objects;
    this.fabric = fabric;
    this.nodes = objects.all(OfNode.class);
    this.addressCounts =
        nodes.stream()
            .flatMap(this::allowedAddresses)
            .collect(Collectors.groupingBy(each -> each, Collectors.counting()));
  }

  SortedSet<Cidr> podCidrs(OfNode node) {
    return ValueWithLocation.values(node.podCidrsUnder(fabric.cni()));
  }

  CloudToEdgeAccessSettings access(OfNode node) {
    return node.isEdge()
        ? new CloudToEdgeAccessSettings(node.node().cloudAccess().denied(), addresses(node))
        : CloudToEdgeAccessSettings.PODS_ONLY;
  }

  /**
   * Returns the ports of the ready API servers outside the pod network, by address. Connectors
   * forward connections from edges to these endpoints and to no others.
   */
  static SortedMap<IpAddress, Integer> apiServers(
      OfFabric fabric, Map<String, ServiceIntent> services) {
    var servers = new TreeMap<IpAddress, Integer>();
    var service = services.get(ServiceSpec.API_SERVER);
    if (service == null || service.spec().ports().size() != 1) {
      return servers;
    }
    var port = service.spec().ports().first();
    var overlay =
        Stream.of(fabric.clusterCidrs(), fabric.serviceCidrs())
            .flatMap(List::stream)
            .map(ValueWithLocation::value)
            .toList();
    for (var pod : service.podsByNode().values().stream().flatMap(Set::stream).toList()) {
      var address = pod.address();
      if (address != null
          && !address.isWithin(overlay)
          && pod.attributes().condition() == ServiceSpec.EndpointCondition.READY
          && port.protocol().equals("TCP")
          && pod.target(port) != 0
          && servers.size() < MAX_API_SERVERS) {
        servers.put(address, pod.target(port));
      }
    }
    return servers;
  }

  CloudPodNetworkSettings network(SortedMap<IpAddress, Integer> apiServers) {
    var pods = new ArrayList<>(pools());
    var hosts = new TreeMap<IpAddress, IpAddress>();
    for (var node : nodes) {
      if (node.isEdge()) {
        continue;
      }
      var own = podCidrs(node);
      if (fabric.cni() != Cni.SELVEDGE || !node.node().roles().contains(NodeRole.CONNECTOR)) {
        pods.addAll(own);
      }
      if (own.isEmpty() && fabric.cni() == Cni.CALICO) {
        objects.report(
            node.location()
                .error(
                    node.title()
                        + " has no address in the Calico overlay, so its pods"
                        + " cannot reach any edge",
                    "wait until Calico runs on this node, and make sure"
                        + " that the IPPool sets ipipMode or vxlanMode"));
      }
      if (!own.isEmpty() && node.node().roles().contains(NodeRole.CONNECTOR)) {
        reportGatewayConflicts(own);
      }
      for (var address : addresses(node)) {
        Cidr.gatewayFor(address, own).ifPresent(gateway -> hosts.put(address, gateway));
      }
    }
    return truncateToFit(Cidr.merged(pods), hosts, apiServers);
  }

  /**
   * Returns the address ranges of cloud pods if the cloud uses Calico. The ranges are whole IPPools
   * instead of per-node blocks, because Calico adds and removes blocks and lets nodes borrow
   * addresses from each other. Blocks that remain from disabled IPPools are also included.
   */
  private SortedSet<Cidr> pools() {
    var pools = new TreeSet<Cidr>();
    if (fabric.cni() == Cni.CALICO) {
      objects.all(OfCalicoPool.class).stream()
          .flatMap(pool -> Stream.ofNullable(pool.cidr()))
          .forEach(cidr -> pools.add(cidr.value()));
      objects.all(OfCalicoBlock.class).stream()
          .map(block -> block.cidr().value())
          .filter(block ->
              fabric.podPools().stream().noneMatch(pool -> pool.value().cidr().overlaps(block)))
          .forEach(pools::add);
    }
    return Cidr.intersection(pools, ValueWithLocation.values(fabric.clusterCidrs()));
  }

  /**
   * Reports an error if Calico may assign a connector's address to a pod. A connector uses the
   * first address of each cluster CIDR in which it has no pod CIDR.
   */
  private void reportGatewayConflicts(SortedSet<Cidr> connectors) {
    var pools = List.copyOf(pools());
    fabric.clusterCidrs().stream()
        .filter(cluster ->
            connectors.stream().noneMatch(cluster.value()::contains)
                && cluster.value().base().isWithin(pools))
        .forEach(cluster ->
            objects.report(
                cluster
                    .location()
                    .error(
                        "the connector uses address %s, which Calico may also assign to a pod"
                            .formatted(cluster.value().base()),
                        "specify one cluster CIDR that contains all IPPools, or a cluster CIDR"
                            + " whose first address is outside the IPPools")));
  }

  private CloudPodNetworkSettings truncateToFit(
      SortedSet<Cidr> pods,
      SortedMap<IpAddress, IpAddress> hosts,
      SortedMap<IpAddress, Integer> apiServers) {
    int size =
        pods.stream().mapToInt(cidr -> size(cidr.base())).sum()
            + 2 * hosts.keySet().stream().mapToInt(CloudNetworkAssembler::size).sum();
    if (size > MAX_BYTES) {
      objects.report(
          fabric
              .location()
              .error(
                  ("the cloud has %d pod prefixes and %d node addresses, which do not fit in the"
                          + " fabric settings record (a size-limited message to all nodes), so some"
                          + " of them are not sent to edges")
                      .formatted(pods.size(), hosts.size()),
                  "narrow spec.nodeCIDRs.cloud in the Fabric to the cloud hosts that edge pods must"
                      + " reach, and give the cloud nodes adjacent pod CIDRs, which can be merged,"
                      + " so that fewer addresses are sent to edges"));
    }
    while (size > MAX_BYTES) {
      size -=
          hosts.isEmpty()
              ? size(pods.removeLast().base())
              : 2 * size(hosts.pollLastEntry().getKey());
    }
    return new CloudPodNetworkSettings(fabric.cni(), pods, hosts, apiServers);
  }

  private static int size(IpAddress address) {
    return address.bytes().size() + ENTRY_OVERHEAD;
  }

  /**
   * Returns the host addresses that belong to this node only. Different sites may use the same LAN
   * range, so an address that two nodes report is ignored for both.
   */
  private SortedSet<IpAddress> addresses(OfNode node) {
    return allowedAddresses(node)
        .filter(address -> addressCounts.getOrDefault(address, 0L) == 1)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Returns the node's reported addresses that are within the Fabric's node CIDRs. A kubelet can
   * report any address, so other addresses are not trusted.
   */
  private Stream<IpAddress> allowedAddresses(OfNode node) {
    var ranges = fabric.nodeCidrs();
    return node.node().cloudAccess().addresses().stream()
        .filter(address ->
            node.isEdge()
                ? address.isWithin(ranges.edges()) && !address.isWithin(ranges.cloud())
                : address.isWithin(ranges.cloud()));
  }
}
