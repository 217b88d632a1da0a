// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The addresses that one cluster lets the pods of other clusters use. The cluster's nodes neither
 * route nor block any other prefix, even if the host has admitted it.
 */
public final class AllowedRemoteClusterCidrs {
  /** The field of the Fabric that sets the allowed ranges. */
  public static final String FIELD = "spec.remoteCIDRs";

  /** The limit on the entries of the {@link #FIELD}. */
  public static final int MAX_ALLOWED = 32;

  /** The ranges that are not routed on the Internet (RFC 1918, RFC 6598 and RFC 4193). */
  private static final List<Cidr> PRIVATE_RANGES =
      parse("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7");

  /** The unspecified, loopback, link-local and multicast ranges, which never contain pods. */
  private static final List<Cidr> SPECIAL_RANGES =
      parse(
          "0.0.0.0/8",
          "127.0.0.0/8",
          "169.254.0.0/16",
          "224.0.0.0/4",
          "::/127",
          "fe80::/10",
          "ff00::/8");

  private final String cluster;
  private final NavigableSet<Cidr> allowed;
  private final NavigableSet<Cidr> local;

  /**
   * Creates the limits of a cluster.
   *
   * @param allowed the ranges in which other clusters may have pods; if empty, the private ranges
   * @param local the ranges that the cluster uses itself, which take precedence
   */
  public AllowedRemoteClusterCidrs(
      String cluster, Collection<Cidr> allowed, Collection<Cidr> local) {
    this.cluster = cluster;
    this.allowed = new TreeSet<>(Cidr.merged(allowed.isEmpty() ? PRIVATE_RANGES : allowed));
    this.local = new TreeSet<>(Cidr.merged(local));
  }

  /**
   * Returns the limits of this cluster. The local ranges include the connectors' addresses, because
   * an edge that cannot reach a connector could not receive a corrected admission. They include no
   * address that an edge reports, because a stolen edge could then disconnect a cluster.
   */
  public static AllowedRemoteClusterCidrs of(
      Payload.FabricSettings settings, Collection<Cidr> allowed, Collection<Cidr> nodeCidrs) {
    var local = new TreeSet<>(settings.clusterCidrs());
    local.addAll(settings.serviceCidrs());
    local.add(settings.fabricCidr());
    local.add(ClusterSetAdmission.CONTROL_RANGE);
    local.addAll(SPECIAL_RANGES);
    local.addAll(nodeCidrs);
    var addresses = new TreeSet<>(settings.cloud().hosts().keySet());
    addresses.addAll(settings.cloud().apiServers().keySet());
    addresses.addAll(settings.dns().serverAddresses());
    settings.connectors().values().forEach(addresses::addAll);
    addresses.forEach(address -> local.add(address.asCidr()));
    return new AllowedRemoteClusterCidrs(settings.cluster(), allowed, local);
  }

  public static AllowedRemoteClusterCidrs of(
      Payload.FabricSettings settings, ClusterSetIntent intent) {
    return of(settings, intent.remoteCidrs(), intent.nodeCidrs());
  }

  public SortedSet<Cidr> allowed() {
    return Collections.unmodifiableSortedSet(allowed);
  }

  public SortedSet<Cidr> local() {
    return Collections.unmodifiableSortedSet(local);
  }

  /** Returns whether another cluster may have pods in the prefix. */
  public boolean permits(Cidr prefix) {
    return isAllowed(prefix) && !overlapsLocal(prefix);
  }

  public boolean overlapsLocal(Cidr prefix) {
    return prefix.overlapIn(local) != null;
  }

  private boolean isAllowed(Cidr prefix) {
    var range = allowed.floor(prefix);
    return range != null && range.contains(prefix);
  }

  /**
   * Returns the reason why another cluster may not have these pod CIDRs, or null if it may. The
   * problem has a fix only if a setting can allow the CIDR.
   */
  public @Nullable Problem violation(String other, Collection<Cidr> podCidrs) {
    for (var cidr : podCidrs) {
      var used = cidr.overlapIn(local);
      if (used != null) {
        return Problem.error(
            "pod CIDR %s of cluster %s overlaps %s, which cluster %s uses itself"
                .formatted(cidr, other, used, cluster));
      }
      if (!isAllowed(cidr)) {
        return Problem.error(
            "pod CIDR %s of cluster %s is outside %s of Fabric %s (by default, the private ranges)"
                .formatted(cidr, other, FIELD, cluster),
            "to allow the CIDR, list it in that field (Helm: cluster.remoteCIDRs) together with the"
                + " ranges of the other clusters");
      }
    }
    return null;
  }

  private static List<Cidr> parse(String... cidrs) {
    return Stream.of(cidrs).map(Cidr::parse).toList();
  }
}
