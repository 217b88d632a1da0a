// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudNetwork;
import io.selvedge.model.Immutable;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.FilterResource;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.IkeWorkerDaemon;
import io.selvedge.plan.Plan;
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
 */
public record ServiceRulesNodeConfig(
    SortedSet<Cidr> ranges,
    SortedSet<Cidr> pods,
    SortedSet<String> tunnels,
    String bridge,
    SortedSet<Integer> reservedPorts,
    SortedSet<Cidr> ownCluster) {
  /** The empty configuration for a node whose pods use another CNI plugin. */
  static final ServiceRulesNodeConfig OTHER_CNI =
      new ServiceRulesNodeConfig(
          new TreeSet<>(), new TreeSet<>(), new TreeSet<>(), "", new TreeSet<>(), new TreeSet<>());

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
          CloudNetwork.API_RELAY_PORT);

  public ServiceRulesNodeConfig {
    ranges = Collections.unmodifiableSortedSet(Cidr.merged(ranges));
    pods = Immutable.sortedSet(pods);
    tunnels = Immutable.sortedSet(tunnels);
    reservedPorts = Immutable.sortedSet(reservedPorts);
    ownCluster = Collections.unmodifiableSortedSet(Cidr.merged(ownCluster));
  }

  /**
   * Extracts the configuration from a plan. Returns null if Selvedge is not the node's CNI plugin,
   * in which case another proxy handles Services.
   */
  public static @Nullable ServiceRulesNodeConfig of(Plan plan) {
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
    plan.resources(FilterResource.ServiceCidr.class).forEach(each -> ranges.add(each.cidr()));
    for (var fixed : plan.resources(FilterResource.FixedRules.class)) {
      tunnels.addAll(fixed.tunnelDevices());
      if (fixed.overlay()) {
        tunnels.add(HostNetworkSettings.OVERLAY_DEVICE);
        ports.add(HostNetworkSettings.OVERLAY_PORT);
        ownCluster.addAll(fixed.protectedCidrs());
      }
      ports.addAll(
          List.of(fixed.controlPort(), fixed.gatewayPort(), fixed.clusterPort(), fixed.apiPort()));
    }
    return new ServiceRulesNodeConfig(
        ranges, conflist.podCidrs(), tunnels, conflist.bridge(), ports, ownCluster);
  }

  /** Returns the node's gateway addresses in its pod CIDRs, one per IP family. */
  public List<IpAddress> gateways() {
    return Stream.of(false, true)
        .flatMap(v6 -> pods.stream().filter(cidr -> cidr.isV6() == v6).limit(1))
        .map(Cidr::gateway)
        .toList();
  }
}
