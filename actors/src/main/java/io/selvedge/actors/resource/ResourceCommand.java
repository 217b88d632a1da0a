// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.resource;

import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.record.SignedRecord;
import java.util.List;

/** A command for the entity of a Community, service or cluster membership. */
public sealed interface ResourceCommand extends EntityCommand {
  /** Declares the desired state of the Community or Service. */
  record SetDesiredState(IntentVersion intentVersion, Payload payload) implements ResourceCommand {
    @Override
    public EntityKind kind() {
      return switch (payload) {
        case Payload.Community _ -> EntityKind.COMMUNITY;
        case ServiceSpec _ -> EntityKind.SERVICE;
        case ClusterSetAdmission _, ClusterSetMembership _, MemberClusterProfile _ ->
            EntityKind.MEMBERSHIP;
        default ->
            throw new IllegalArgumentException(
                "no entity exists for record type " + payload.type());
      };
    }
  }

  /**
   * Declares the members in one section of a Community that is too large for one command.
   *
   * @param community has only the members whose {@link #sectionOf section} is the given one
   * @param mayAdd false if the Community exceeds its limit, so that only removals take effect
   */
  record SetMembers(
      IntentVersion intentVersion, int section, Payload.Community community, boolean mayAdd)
      implements ResourceCommand {
    public static final int SECTIONS = 64;

    public static int sectionOf(RecordSubjectId member) {
      return Math.floorMod(member.uid().hashCode(), SECTIONS);
    }

    @Override
    public EntityKind kind() {
      return EntityKind.COMMUNITY;
    }
  }

  /** Removes a Community or Service that is no longer declared. */
  record Remove(EntityKind kind, IntentVersion intentVersion) implements ResourceCommand {}

  /**
   * Delivers records that the entity published earlier and that nodes still store, so that the
   * entity can recover any that its journal has lost.
   */
  record RecoverLostRecords(EntityKind kind, List<SignedRecord> records)
      implements ResourceCommand {
    public RecoverLostRecords {
      records = List.copyOf(records);
    }
  }
}
