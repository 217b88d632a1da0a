// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.resource;

import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.publication.PublishedRecordVersions;
import io.selvedge.actors.publication.RecordBatchBuilder;
import io.selvedge.actors.publication.RecordOwnerResolver;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.Payload;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;

/**
 * The entity of one cluster's admission, or of this cluster's own membership or profile. Its record
 * is never deleted: a new version states that the membership has ended, so that an old version
 * cannot be replayed.
 */
public final class ClusterSetRecordEntity extends AbstractResourceEntity {
  public ClusterSetRecordEntity(String cluster, String name, Signer signer) {
    super(EntityKind.MEMBERSHIP, cluster, name, signer);
  }

  @Override
  RecordBatchBuilder publication(ResourceState state) {
    // Odd sequence numbers are left to the profiles that are signed for join requests.
    var last = state.published();
    var even =
        new PublishedRecordVersions(
            last.epoch(), last.sequence() | 1, last.recoveredEpoch(), last.records());
    var publication = new RecordBatchBuilder(even, signer, cluster, null);
    if (state instanceof ResourceState.Active(_, var payload, _)) {
      publication.publishShared(
          scope(payload), RecordOwnerResolver.membershipSubject(cluster, payload), payload);
    }
    return publication;
  }

  /** Excludes the profile of a join request, which does not indicate that the journal lost data. */
  @Override
  boolean isOwn(SignedRecord record) {
    return record.version().sequence() % 2 == 0;
  }

  /** Prevents a cloud node with outdated files from undoing a join or a removal. */
  @Override
  boolean isStale(Payload desired, Payload current) {
    return desired instanceof ClusterSetAdmission next
        && current instanceof ClusterSetAdmission admission
        && next.precedes(admission);
  }

  private ReplicationScope scope(Payload payload) {
    return switch (payload) {
      case ClusterSetAdmission _ -> new ReplicationScope.ClusterSet();
      case MemberClusterProfile _ -> new ReplicationScope.OfMemberCluster(cluster);
      default -> new ReplicationScope.Fabric();
    };
  }

  @Override
  String title() {
    return "cluster " + name;
  }
}
