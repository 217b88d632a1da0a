// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.explain;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.IpAddress;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.Collections;
import java.util.SortedSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The pods in another cluster that a user refers to, as {@code CLUSTER.NODE}, {@code
 * CLUSTER.connector} or by address. The cluster need not be admitted.
 *
 * @param text the user's input
 * @param cluster empty for an address of a cluster that is no longer trusted
 * @param member the Community member; null for an address that the cluster's profile does not list
 * @param address null unless the user gave an address
 */
public record RemoteClusterDestination(
    String text, String cluster, @Nullable String member, @Nullable IpAddress address) {

  /** Returns the target, or null if the text refers to this cluster or to no cluster at all. */
  public static @Nullable RemoteClusterDestination parse(TrustedFabricView view, String text) {
    var settings = view.fabricSettings();
    if (settings == null || ConnectivityExplainer.find(view, text) != null) {
      return null;
    }
    var set = view.clusterSet();
    var address = ConnectivityExplainer.address(text);
    if (address != null) {
      return address.isWithin(set.remoteCidrs()) ? at(set, text, address) : null;
    }
    var parts = text.split("\\.", 2);
    if (!text.matches("(?=.*[a-z])[-a-z0-9]{1,63}\\.[-.a-z0-9]{1,253}")
        || parts[0].equals(settings.cluster())) {
      return null;
    }
    var cluster = set.clusters().get(parts[0]);
    boolean connector =
        cluster != null
            && cluster.connectors().stream().anyMatch(each -> each.name().equals(parts[1]));
    return new RemoteClusterDestination(
        text, parts[0], connector ? ClusterSetAdmission.CLOUD_MEMBER : parts[1], null);
  }

  private static RemoteClusterDestination at(
      TrustedClusterSetView set, String text, IpAddress address) {
    for (var cluster : set.clusters().values()) {
      if (cluster.admission().permits(address.asCidr())) {
        var profile = cluster.profile();
        var member =
            profile == null
                ? null
                : profile.members().entrySet().stream()
                    .filter(each -> address.isWithin(each.getValue()))
                    .map(each -> each.getKey())
                    .findFirst()
                    .orElse(null);
        return new RemoteClusterDestination(text, cluster.name(), member, address);
      }
    }
    return new RemoteClusterDestination(text, "", null, address);
  }

  /** Returns {@code CLUSTER.MEMBER}, or the user's input if the member is unknown. */
  public String name() {
    return member == null ? text : cluster + "." + member;
  }

  /** Returns the pod CIDRs that the cluster's profile lists for the member. */
  public SortedSet<Cidr> podCidrs(TrustedClusterSetView set) {
    var trusted = set.clusters().get(cluster);
    var profile = trusted == null ? null : trusted.profile();
    return profile == null || member == null
        ? Collections.emptySortedSet()
        : profile.members().getOrDefault(member, Collections.emptySortedSet());
  }

  /**
   * Returns an address that should answer pings from the given prefixes: the user's address, or
   * that of an edge's probe pod. Returns null for the cloud pods, whose nodes are not known.
   */
  public @Nullable IpAddress echoAddress(TrustedClusterSetView set, SortedSet<Cidr> sources) {
    return (address != null || ClusterSetAdmission.CLOUD_MEMBER.equals(member)
            ? Stream.ofNullable(address)
            : podCidrs(set).stream().flatMap(cidr -> Stream.ofNullable(cidr.probeAddress())))
        .filter(each -> sources.stream().anyMatch(each::hasFamilyOf))
        .findFirst()
        .orElse(null);
  }
}
