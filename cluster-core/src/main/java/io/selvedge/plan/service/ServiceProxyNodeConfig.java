// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.IkeWorkerDaemon;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PacketFilterResource;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The node configuration that the Service load-balancing rules need, independent of individual
 * Services.
 *
 * @param ranges the service CIDRs
 * @param pods the node's own pod CIDRs
 * @param tunnels the names of the tunnel devices
 * @param bridge the CNI bridge of the local pods
 * @param reservedPorts the ports on which the node itself listens, which no NodePort may use
 * @param ownCluster on a node with the overlay, the prefixes that are not those of other clusters
 * @param underlay the host's own networks that overlap the ranges
 */
public record ServiceProxyNodeConfig(
    SortedSet<Cidr> ranges,
    SortedSet<Cidr> pods,
    SortedSet<String> tunnels,
    String bridge,
    SortedSet<Integer> reservedPorts,
    SortedSet<Cidr> ownCluster,
    SortedSet<Cidr> underlay) {
  /** The empty configuration for a node whose pods use another CNI plugin. */
  static final ServiceProxyNodeConfig OTHER_CNI =
      new ServiceProxyNodeConfig(
          new TreeSet<>(),
          new TreeSet<>(),
          new TreeSet<>(),
          "",
          new TreeSet<>(),
          new TreeSet<>(),
          new TreeSet<>());

  /**
   * The ports that are always reserved: those for IKE, NAT traversal and DNS, and the default ports
   * for the {@code global} zone, LAN discovery, enrollment and the API server relay.
   */
  private static final List<Integer> ALWAYS_RESERVED =
      List.of(
          500,
          3478,
          4500,
          4501,
          4502,
          53,
          1053,
          DnsFallbackPlan.PORT,
          7947,
          7949,
          CloudPodNetworkSettings.API_RELAY_PORT);

  public ServiceProxyNodeConfig {
    ranges = Collections.unmodifiableSortedSet(Cidr.merged(ranges));
    pods = ImmutableCopies.sortedSet(pods);
    tunnels = ImmutableCopies.sortedSet(tunnels);
    reservedPorts = ImmutableCopies.sortedSet(reservedPorts);
    ownCluster = Collections.unmodifiableSortedSet(Cidr.merged(ownCluster));
    underlay = Collections.unmodifiableSortedSet(Cidr.merged(underlay));
  }

  /**
   * Extracts the configuration from a plan. Returns null if Selvedge is not the node's CNI plugin,
   * in which case another proxy handles Services.
   */
  public static @Nullable ServiceProxyNodeConfig of(NodeNetworkPlan plan) {
    if (plan.cni().isEmpty()) {
      return null;
    }
    var conflist = plan.cni().firstEntry().getValue().resource();
    var ranges = new TreeSet<Cidr>();
    var tunnels = new TreeSet<String>();
    var ownCluster = new TreeSet<Cidr>();
    var ports = new TreeSet<>(ALWAYS_RESERVED);
    if (IkeWorkerDaemon.areEnabled(plan)) {
      IkeWorkerDaemon.ALL.forEach(worker -> ports.add(worker.port()));
    }
    plan.resources(PacketFilterResource.ServiceCidr.class).forEach(each -> ranges.add(each.cidr()));
    for (var fixed : plan.resources(PacketFilterResource.FixedRules.class)) {
      tunnels.addAll(fixed.tunnelDevices());
      if (fixed.overlay()) {
        tunnels.add(HostNetworkSettings.OVERLAY_DEVICE);
        ports.add(HostNetworkSettings.OVERLAY_PORT);
        ownCluster.addAll(fixed.protectedCidrs());
      }
      ports.addAll(List.of(fixed.controlPort(), fixed.gatewayPort(), fixed.clusterPort()));
      ports.addAll(fixed.authorityPorts());
    }
    var underlay = new TreeSet<Cidr>();
    plan.resources(PacketFilterResource.OverlappingUnderlayPrefix.class)
        .forEach(each -> underlay.add(each.cidr()));
    underlay.removeIf(each -> !each.overlapsAny(ranges));
    return new ServiceProxyNodeConfig(
        ranges, conflist.podCidrs(), tunnels, conflist.bridge(), ports, ownCluster, underlay);
  }

  /** Returns the node's gateway addresses in its pod CIDRs, one per IP family. */
  public List<IpAddress> gateways() {
    return Stream.of(false, true)
        .flatMap(v6 -> pods.stream().filter(cidr -> cidr.isV6() == v6).limit(1))
        .map(Cidr::gateway)
        .toList();
  }
}
