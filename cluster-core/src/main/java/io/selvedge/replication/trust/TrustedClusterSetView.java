// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.Problem;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The trusted state of the cluster set that a node's cluster belongs to. Like {@link
 * TrustedFabricView}, it depends only on the stored records.
 *
 * <p>Trust forms a chain. The cluster's own {@link ClusterSetMembership} names the host's root key.
 * The host's authorities sign each {@link ClusterSetAdmission}, which names that cluster's root
 * key. That cluster's authorities sign its {@link MemberClusterProfile}, which names its
 * connectors. Each cluster's keys and revocations are evaluated separately, so they cannot affect
 * another cluster.
 *
 * <p>All pod addresses have the form that works in this cluster; see {@link #translation}.
 *
 * @param self the name of this node's cluster
 * @param host the name of the host cluster; empty if this cluster is in no cluster set
 * @param clusters the admitted clusters by name, including this cluster; empty unless this cluster
 *     is admitted itself
 * @param remoteCidrs the pod CIDRs of all other clusters, including removed clusters and those of a
 *     cluster set that this cluster has left. Packets for them must never leave a node unencrypted.
 * @param problems the reason why a cluster is not trusted, by cluster name
 */
public record TrustedClusterSetView(
    String self,
    String host,
    SortedMap<String, TrustedMemberCluster> clusters,
    SortedSet<Cidr> remoteCidrs,
    SortedMap<String, Problem> problems) {

  public static final TrustedClusterSetView NONE =
      new TrustedClusterSetView("", "", new TreeMap<>(), new TreeSet<>(), new TreeMap<>());

  /** The entry in {@link #problems} for a cluster that has announced that it left. */
  public static final Problem LEFT =
      Problem.error("the cluster has left the cluster set").withCode("left");

  /** The entry in {@link #problems} for a cluster whose membership the host has ended. */
  public static final Problem REMOVED =
      Problem.error("the host has removed the cluster").withCode("removed");

  /** The advice for a member that cannot reach its host, because it may have missed its removal. */
  public static final String MISSED_REMOVAL_FIX =
      "if 'selvedge cluster list' on the host does not show this cluster as joined, join again with"
          + " a new token, or run 'selvedge cluster leave'";

  public TrustedClusterSetView {
    clusters = Collections.unmodifiableSortedMap(clusters);
    remoteCidrs = Collections.unmodifiableSortedSet(remoteCidrs);
    problems = Collections.unmodifiableSortedMap(problems);
  }

  /** Returns whether this cluster has an active membership, even if the host has removed it. */
  public boolean isMember() {
    return !host.isEmpty();
  }

  /**
   * Returns whether nodes must block the {@link #remoteCidrs} and the control range outside
   * tunnels.
   */
  public boolean failsClosed() {
    return isMember() || !remoteCidrs.isEmpty();
  }

  public boolean isHost() {
    return isMember() && host.equals(self);
  }

  /** Returns this node's cluster, or null if it is not admitted. */
  public @Nullable TrustedMemberCluster own() {
    return clusters.get(self);
  }

  /**
   * Returns the prefixes that the connectors of this cluster translate; none unless this cluster is
   * admitted. Only the aliases that this cluster allows are included.
   */
  public ClusterCidrTranslation translation() {
    var own = own();
    return own == null ? ClusterCidrTranslation.NONE : own.admission().translation();
  }

  /**
   * Returns whether a prefix of an admitted cluster has different addresses in the two clusters, so
   * that its packets between these clusters must pass the connectors.
   *
   * @param prefix a prefix in the form that works in this cluster
   * @param other the name of the other cluster
   */
  public boolean differsIn(String other, Cidr prefix) {
    var cluster = clusters.get(other);
    var there = cluster == null ? ClusterCidrTranslation.NONE : cluster.published().translation();
    return !there.toLocal(translation().toExposed(List.of(prefix))).equals(Set.of(prefix));
  }

  /** Returns the other clusters that share a Community with this cluster. */
  public List<TrustedMemberCluster> partners() {
    var own = own();
    return clusters.values().stream()
        .filter(each -> own != null && !each.name().equals(self) && !own.sharedWith(each).isEmpty())
        .toList();
  }

  /**
   * Returns whether the connectors of two different clusters have tunnels and exchange records.
   * That is the case if one of the clusters is the host, or if they share a Community.
   */
  public boolean arePeers(String one, String other) {
    var first = clusters.get(one);
    var second = clusters.get(other);
    return first != null
        && second != null
        && !one.equals(other)
        && (one.equals(host) || other.equals(host) || !first.sharedWith(second).isEmpty());
  }

  /**
   * Returns the name under which a shared Community appears in the grants of this cluster. On a
   * member, the host's name keeps it apart from the member's own Communities.
   */
  public String localName(String community) {
    return isHost() ? community : host + "/" + community;
  }
}
