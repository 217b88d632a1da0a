// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The addresses of a Service other than its cluster IPs, and the settings for clients outside the
 * cluster.
 *
 * @param externalIps the addresses from {@code spec.externalIPs}
 * @param loadBalancerIps the load balancer addresses with {@code ipMode: VIP} (KEP-1860)
 * @param proxyIps the load balancer addresses with {@code ipMode: Proxy}, which nodes do not
 *     translate
 * @param sourceRanges the clients that may connect to {@code loadBalancerIps}; empty for all
 *     clients
 * @param healthCheckNodePort the TCP port for the health checks of a load balancer, or 0
 * @param skipped the {@link #key keys} of the addresses and ports that nodes must not serve
 * @param notes the reasons why the authority left out parts of the Service, for diagnostics
 */
public record ServiceExposure(
    SortedSet<IpAddress> externalIps,
    SortedSet<IpAddress> loadBalancerIps,
    SortedSet<IpAddress> proxyIps,
    SortedSet<Cidr> sourceRanges,
    int healthCheckNodePort,
    SortedSet<String> skipped,
    List<String> notes) {
  public static final ServiceExposure NONE =
      new ServiceExposure(
          new TreeSet<>(),
          new TreeSet<>(),
          new TreeSet<>(),
          new TreeSet<>(),
          0,
          new TreeSet<>(),
          List.of());

  public ServiceExposure {
    externalIps = ImmutableCopies.sortedSet(externalIps);
    loadBalancerIps = ImmutableCopies.sortedSet(loadBalancerIps);
    proxyIps = ImmutableCopies.sortedSet(proxyIps);
    sourceRanges = Collections.unmodifiableSortedSet(Cidr.merged(sourceRanges));
    skipped = ImmutableCopies.sortedSet(skipped);
    notes = List.copyOf(notes);
  }

  /** Returns the external addresses, which are the external IPs and the load balancer VIPs. */
  public SortedSet<IpAddress> addresses() {
    var all = new TreeSet<>(externalIps);
    all.addAll(loadBalancerIps);
    return all;
  }

  /** Returns the text that identifies one port at one address. */
  public static String key(IpAddress address, String protocol, int port) {
    return (address.isV6() ? "[" + address + "]" : address) + ":" + port + "/" + protocol;
  }
}
