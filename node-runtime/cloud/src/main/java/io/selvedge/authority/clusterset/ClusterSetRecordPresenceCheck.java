// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.clusterset;

import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.Payload;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.List;
import java.util.stream.Stream;

/** Determines which records of a cluster set a view already contains. */
public final class ClusterSetRecordPresenceCheck {
  private ClusterSetRecordPresenceCheck() {}

  /**
   * Returns whether storing a member's profile would not change the view. That is also the case if
   * the member has replaced the authority that signed it, because nodes delete such a profile.
   */
  public static boolean isReflected(SignedRecord profile, TrustedFabricView view) {
    return isStored(profile, view) || view.with(profile).clusterSet().equals(view.clusterSet());
  }

  /** Returns the memberships and admissions in a view that this cluster's authorities signed. */
  public static List<Payload> ownRecords(TrustedFabricView view) {
    return Stream.of(new ReplicationScope.Fabric(), new ReplicationScope.ClusterSet())
        .flatMap(scope -> view.stored(scope).stream())
        .filter(record ->
            record.payload() instanceof ClusterSetMembership
                || record.payload() instanceof ClusterSetAdmission)
        .filter(record ->
            view.trust().isActiveAuthority(record.writer()) && !view.isRevoked(record.writer()))
        .map(DecodedRecord::payload)
        .toList();
  }

  /**
   * Returns whether this cluster has left a cluster set, but has not published that yet. Its last
   * profile would then supersede the profile of a join request, and end the new membership.
   */
  public static boolean isLeaveUnpublished(
      String self, ClusterSetState state, TrustedFabricView view) {
    if (state.host() == null || state.isMember()) {
      return false;
    }
    boolean announced =
        view.stored(new ReplicationScope.OfMemberCluster(self)).stream()
            .anyMatch(record ->
                record.payload() instanceof MemberClusterProfile profile && profile.left());
    return ownRecords(view).stream()
        .noneMatch(payload ->
            payload instanceof ClusterSetMembership membership
                && membership.generation() >= state.generation()
                && (announced || membership.host().equals(self)));
  }

  /** Returns whether the view has a record or a newer version of it. */
  public static boolean isStored(SignedRecord record, TrustedFabricView view) {
    return view.stored(record.scope()).stream()
        .map(DecodedRecord::header)
        .anyMatch(stored ->
            stored.slot().equals(record.slot())
                && stored.version().compareTo(record.version()) >= 0);
  }
}
