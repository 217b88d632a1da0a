// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.explain;

import io.selvedge.model.IpAddress;
import io.selvedge.model.TextFormatting;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.replication.trust.TrustedMemberCluster;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts a pod address that a user has read in any cluster to the address that works in this
 * cluster. {@code ADDRESS@CLUSTER} means the address as that cluster uses it. A plain address that
 * has a meaning in this cluster always keeps that meaning.
 */
public final class CrossClusterAddressResolver {
  private CrossClusterAddressResolver() {}

  /** Returns whether the text has the form {@code ADDRESS@CLUSTER}. */
  public static boolean isQualified(String text) {
    var parts = text.split("@", 2);
    return parts.length == 2
        && parts[1].matches("[-a-z0-9]+")
        && ConnectivityExplainer.address(parts[0]) != null;
  }

  /**
   * Returns the address in this cluster, or null if the text is not an address.
   *
   * @throws IllegalArgumentException if pods of several clusters have the address, if the named
   *     cluster reaches no pod at it, or if only other clusters reach a local pod at it
   */
  public static @Nullable IpAddress resolve(TrustedFabricView view, String text) {
    var set = view.clusterSet();
    if (isQualified(text)) {
      var parts = text.split("@", 2);
      return qualified(set, IpAddress.parse(parts[0]), parts[1]);
    }
    var address = ConnectivityExplainer.address(text);
    var own = set.own();
    if (address == null
        || own == null
        || ConnectivityExplainer.find(view, text) != null
        || Stream.of(set.remoteCidrs(), own.admission().podCidrs(), own.admission().reservedCidrs())
            .anyMatch(cidrs -> address.isWithin(cidrs))) {
      return address;
    }
    rejectOwnExposed(set, address);
    var meanings = new TreeMap<IpAddress, String>();
    for (var cluster : set.clusters().values()) {
      meaningIn(set, cluster, address)
          .ifPresent(local -> meanings.putIfAbsent(local, cluster.name()));
    }
    if (meanings.size() > 1) {
      throw new IllegalArgumentException(
          "%s has different meanings in the clusters %s: add the cluster, as in %1$s@%3$s"
              .formatted(
                  address,
                  TextFormatting.first(meanings.values(), 5),
                  meanings.firstEntry().getValue()));
    }
    return meanings.isEmpty() ? address : meanings.firstKey();
  }

  private static IpAddress qualified(TrustedClusterSetView set, IpAddress address, String name) {
    var cluster = set.clusters().get(name);
    if (cluster == null) {
      throw new IllegalArgumentException(
          "cluster %s is not admitted: check the name with 'selvedge cluster list' on a cloud node"
              .formatted(name));
    }
    if (name.equals(set.self())) {
      rejectOwnExposed(set, address);
    }
    return meaningIn(set, cluster, address)
        .orElseThrow(() ->
            new IllegalArgumentException(
                "%s is not the address of a pod in cluster %s: check it with 'selvedge cluster list' on a cloud node"
                    .formatted(address, name)));
  }

  /** Rejects the exposed address of a local pod, which the pods of this cluster cannot reach. */
  private static void rejectOwnExposed(TrustedClusterSetView set, IpAddress address) {
    var own = set.own();
    var local = set.translation().toLocal(address);
    if (own != null
        && own.published().permits(address.asCidr())
        && !local.equals(address)
        && set.translation().toExposed(address).equals(address)) {
      throw new IllegalArgumentException(
          "only other clusters reach the pod %s of this cluster at %s: use %1$s"
              .formatted(local, address));
    }
  }

  /** Returns this cluster's address for the pod that a cluster reaches at an address. */
  private static Optional<IpAddress> meaningIn(
      TrustedClusterSetView set, TrustedMemberCluster cluster, IpAddress address) {
    var exposed = cluster.admission().translation().toExposed(address);
    return set.clusters().values().stream()
            .anyMatch(each -> each.published().permits(exposed.asCidr()))
        ? Optional.of(set.translation().toLocal(exposed))
        : Optional.empty();
  }
}
