// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.clusterset;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.replication.record.SignedRecord;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A cluster that has joined this host.
 *
 * @param controlIndex the index of the cluster's /16 in {@link ClusterSetAdmission#CONTROL_RANGE};
 *     index 0 belongs to the host
 * @param exportNamespaces the last accepted limit from the Cluster object
 * @param profile a profile that lists the cluster's current connectors, at first the profile from
 *     the join request; null if the entry was just recovered from the published admission
 * @param declared whether a Cluster object has existed since the join, so that its absence means
 *     that it was deleted
 * @param removed whether the membership has ended
 * @param retainedCidrs see {@link ClusterSetAdmission#retainedCidrs}
 * @param left whether the member has ended the membership itself
 */
public record JoinedMemberCluster(
    MemberClusterRanges ranges,
    RecordPublicKey root,
    int controlIndex,
    SortedSet<String> exportNamespaces,
    @Nullable SignedRecord profile,
    boolean declared,
    boolean removed,
    SortedSet<Cidr> retainedCidrs,
    boolean left,
    ClusterSetMembershipVersion version) {

  /** The number of control CIDRs, which limits the size of a cluster set. */
  static final int CONTROL_CIDRS = ClusterSetAdmission.MAX_CLUSTERS;

  public JoinedMemberCluster {
    if (controlIndex < 1 || controlIndex >= CONTROL_CIDRS) {
      throw new IllegalArgumentException(
          "the control index must be between 1 and %d, got %d"
              .formatted(CONTROL_CIDRS - 1, controlIndex));
    }
    exportNamespaces = ImmutableCopies.sortedSet(exportNamespaces);
    retainedCidrs = Collections.unmodifiableSortedSet(ranges.givenUp(retainedCidrs));
  }

  public String name() {
    return ranges.name();
  }

  public JoinedMemberCluster asRemoved() {
    return with(true, left, version.withEndPending());
  }

  JoinedMemberCluster asLeft() {
    return with(true, true, version);
  }

  JoinedMemberCluster withVersion(ClusterSetMembershipVersion next) {
    return with(removed, left, next);
  }

  private JoinedMemberCluster with(
      boolean isRemoved, boolean hasLeft, ClusterSetMembershipVersion next) {
    return new JoinedMemberCluster(
        ranges,
        root,
        controlIndex,
        exportNamespaces,
        profile,
        declared,
        isRemoved,
        retainedCidrs,
        hasLeft,
        next);
  }

  /** Returns the current and the retained pod CIDRs, which a change of the ranges must retain. */
  SortedSet<Cidr> blockedCidrs() {
    var all = new TreeSet<>(retainedCidrs);
    all.addAll(ranges.podCidrs());
    return all;
  }

  /**
   * Returns this member without its retained CIDRs and, if it is removed, without its pod CIDRs, so
   * that no node blocks them any longer.
   */
  public JoinedMemberCluster withCidrsReleased() {
    return new JoinedMemberCluster(
        removed ? ranges.released() : ranges,
        root,
        controlIndex,
        exportNamespaces,
        profile,
        declared,
        removed,
        new TreeSet<>(),
        left,
        version);
  }

  public JoinedMemberCluster withProfile(SignedRecord newer) {
    return new JoinedMemberCluster(
        ranges,
        root,
        controlIndex,
        exportNamespaces,
        newer,
        declared,
        removed,
        retainedCidrs,
        left,
        version);
  }

  static Cidr controlCidr(int index) {
    return ClusterSetAdmission.CONTROL_RANGE.block(ClusterSetAdmission.CONTROL_LENGTH, index);
  }
}
