// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The part of the desired state that concerns other clusters.
 *
 * @param zone the zone of this cluster, or empty
 * @param region the region of this cluster, or empty
 * @param nodeCidrs the declared ranges of this cluster's host addresses, which the pod CIDRs of
 *     other clusters must not overlap
 * @param remoteCidrs the ranges in which other clusters may have pods; if empty, the private ranges
 * @param translationPool the ranges from which a host assigns the prefixes of a {@link
 *     ClusterCidrTranslation}; if empty, the default ranges
 * @param clusters the Cluster objects by name, which may include this cluster
 * @param communities the members of each Community that lists a member of another cluster. Members
 *     are written as {@code cluster.edge} or {@code cluster.connector}.
 * @param deletedNodes the nodes whose deletion is not confirmed yet; they are in no Community
 * @param records the memberships, admissions and profiles to publish, by entity ID. They are
 *     derived from the other components and from the clusters that have joined.
 */
public record ClusterSetIntent(
    String zone,
    String region,
    SortedSet<Cidr> nodeCidrs,
    SortedSet<Cidr> remoteCidrs,
    SortedSet<Cidr> translationPool,
    SortedMap<String, DeclaredMemberCluster> clusters,
    SortedMap<String, SortedSet<String>> communities,
    SortedSet<String> deletedNodes,
    SortedMap<String, Payload> records) {

  public static final ClusterSetIntent NONE =
      new ClusterSetIntent(
          "",
          "",
          new TreeSet<>(),
          new TreeSet<>(),
          new TreeSet<>(),
          new TreeMap<>(),
          new TreeMap<>(),
          new TreeSet<>(),
          new TreeMap<>());

  /**
   * The longest name of a shared Community. A member prefixes the name with the host's name, and
   * the result must fit in a persistence ID of 255 characters.
   */
  public static final int MAX_COMMUNITY_NAME = 180;

  public ClusterSetIntent {
    nodeCidrs = ImmutableCopies.sortedSet(nodeCidrs);
    remoteCidrs = ImmutableCopies.sortedSet(remoteCidrs);
    translationPool = ImmutableCopies.sortedSet(translationPool);
    clusters = ImmutableCopies.sortedMap(clusters);
    communities = PersistentSortedMap.copyOf(communities);
    deletedNodes = ImmutableCopies.sortedSet(deletedNodes);
    records = ImmutableCopies.sortedMap(records);
  }

  /**
   * The limits that a Cluster object sets.
   *
   * @param cidrs the prefixes in which the cluster's pods must be; if empty, the cluster is limited
   *     to the pod CIDRs with which it joined
   * @param exportNamespaces see {@link ClusterSetAdmission#exportNamespaces}
   * @param translateCidrs whether overlapping prefixes are translated when the cluster joins
   */
  public record DeclaredMemberCluster(
      SortedSet<Cidr> cidrs, SortedSet<String> exportNamespaces, boolean translateCidrs) {
    public DeclaredMemberCluster {
      cidrs = ImmutableCopies.sortedSet(cidrs);
      exportNamespaces = ImmutableCopies.sortedSet(exportNamespaces);
    }
  }

  /** Returns a copy with the members of one Community set, or removed if they are null. */
  public ClusterSetIntent withCommunity(String name, @Nullable SortedSet<String> members) {
    return new ClusterSetIntent(
        zone,
        region,
        nodeCidrs,
        remoteCidrs,
        translationPool,
        clusters,
        PersistentSortedMap.copyOf(communities).with(name, members),
        deletedNodes,
        records);
  }

  public ClusterSetIntent withRecords(SortedMap<String, Payload> desired) {
    return new ClusterSetIntent(
        zone,
        region,
        nodeCidrs,
        remoteCidrs,
        translationPool,
        clusters,
        communities,
        deletedNodes,
        desired);
  }
}
