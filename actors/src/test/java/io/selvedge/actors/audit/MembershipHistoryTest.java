// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.authority.SampleJournals;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.persistence.PersistenceIds;
import io.selvedge.actors.publication.RecordOwnerResolver;
import io.selvedge.actors.resource.ResourceEvent;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.Payload;
import java.time.Instant;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests how joins and removals appear in the history. */
class MembershipHistoryTest {
  @Test
  void hostShowsAdmissionAndRemovalUnderTheMembersName() {
    var admitted = (ClusterSetAdmission) SampleJournals.clusterSetPayloads().getFirst();
    var removed =
        new ClusterSetAdmission(
            admitted.name(),
            admitted.root(),
            admitted.podCidrs(),
            admitted.reservedCidrs(),
            admitted.controlCidr(),
            new TreeSet<>(),
            new TreeMap<>(),
            true,
            new TreeSet<>(),
            false,
            0,
            ClusterCidrTranslation.NONE);

    assertThat(audit(admitted).entity().id()).isEqualTo("shanghai");
    assertThat(audit(admitted).entry().message())
        .contains("shanghai is admitted", "[10.101.0.0/16]", "[all]", "[shop]");
    assertThat(audit(removed).entry().message())
        .isEqualTo("cluster shanghai was removed from the cluster set");
  }

  @Test
  void hostShowsThatAMemberLeft() {
    var admitted = (ClusterSetAdmission) SampleJournals.clusterSetPayloads().getFirst();
    var left =
        new ClusterSetAdmission(
            admitted.name(),
            admitted.root(),
            admitted.podCidrs(),
            admitted.reservedCidrs(),
            admitted.controlCidr(),
            new TreeSet<>(),
            new TreeMap<>(),
            true,
            new TreeSet<>(),
            true,
            1,
            ClusterCidrTranslation.NONE);

    assertThat(audit(left).entry().message()).isEqualTo("cluster shanghai left the cluster set");
  }

  @Test
  void memberShowsJoinAndLeaveUnderTheHostsName() {
    var joined = (ClusterSetMembership) SampleJournals.clusterSetPayloads().get(1);

    assertThat(audit(joined).name()).isEqualTo("wuhan");
    assertThat(audit(joined).entry().message()).startsWith("joined the cluster set of host wuhan");
    assertThat(
            audit(
                    new ClusterSetMembership(
                        "wuhan",
                        joined.hostRoot(),
                        false,
                        new TreeSet<>(),
                        new TreeSet<>(),
                        new TreeSet<>(),
                        0))
                .entry()
                .message())
        .startsWith("left the cluster set");
    assertThat(
            audit(
                    new ClusterSetMembership(
                        "beijing",
                        joined.hostRoot(),
                        true,
                        new TreeSet<>(),
                        new TreeSet<>(),
                        new TreeSet<>(),
                        0))
                .name())
        .as("the name of the Fabric")
        .isNull();
  }

  @Test
  void aProjectionReadsTheEventsOfMemberships() {
    assertThat(AuditProjections.ProjectionSource.ALL)
        .extracting(AuditProjections.ProjectionSource::tag)
        .containsOnlyOnce(PersistenceIds.tag(new EntityId(EntityKind.MEMBERSHIP, "shanghai")));
  }

  private static AuditEvent audit(Payload payload) {
    var entity =
        new EntityId(EntityKind.MEMBERSHIP, RecordOwnerResolver.membershipId("beijing", payload));
    return AuditEventMapper.read(
        entity,
        1,
        new ResourceEvent.Declared(new IntentVersion(1, 1), payload),
        Instant.EPOCH,
        "{}");
  }
}
