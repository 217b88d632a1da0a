// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.authority.FabricFixture;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordVersion;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.SignedRecord;
import java.util.Collection;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Checks, for each way of hosting the entities, that commands take effect once and that the state
 * survives a restart.
 */
abstract class EntityClientContract {
  static final RecordSigner SIGNER = FabricFixture.signer();

  private static final FabricFixture FABRIC = FabricFixture.of(0, 1, 2).community("red", 1, 2);

  /**
   * The result of one run of the entities: the published records, the number of journaled events
   * and the reported problems.
   */
  record RunResult(List<SignedRecord> published, long events, Collection<Problem> problems) {}

  /**
   * Starts the entities on the named journal, feeds them the records stored on the nodes, applies
   * the desired state and stops them.
   */
  abstract RunResult run(String journal, FabricFixture fabric, List<SignedRecord> stored)
      throws Exception;

  @Test
  void grantsDeclaredNodesAndRepublishesNothingAfterRestart() throws Exception {
    var first = run("a", FABRIC, List.of());

    assertThat(first.problems()).isEmpty();
    assertThat(ReconcilerFixtures.payloads(first.published(), NodeGrant.class))
        .extracting(NodeGrant::name)
        .containsExactlyInAnyOrder("node0", "node1", "node2");
    assertThat(ReconcilerFixtures.payloads(first.published(), Community.class)).hasSize(1);
    var again = run("a", FABRIC, first.published());
    assertThat(again.published()).containsExactlyInAnyOrderElementsOf(first.published());
    assertThat(again.events()).isEqualTo(first.events());
  }

  @Test
  void reportsUnregisteredNodeAndGrantsOthers() throws Exception {
    var result = run("a", FABRIC.unregistered(2), List.of());

    assertThat(result.problems())
        .map(Problem::toString)
        .containsExactly(
            "node node2 has no registered keys yet; run 'selvedge invite node2' to let its host"
                + " join");
    assertThat(ReconcilerFixtures.payloads(result.published(), NodeGrant.class)).hasSize(2);
  }

  @Test
  void revokesKeyOfRemovedNode() throws Exception {
    run("a", FABRIC, List.of());

    var without = run("a", FabricFixture.of(0, 1), List.of());

    assertThat(ReconcilerFixtures.payloads(without.published(), Revocation.class))
        .extracting(Revocation::revoked)
        .containsExactly(FabricFixture.keys(2, 0).recordKey());
  }

  @Test
  void recoversLostJournalFromNodeRecordsInNewEpoch() throws Exception {
    var before = run("a", FABRIC, List.of());

    var after = run("b", FABRIC, before.published());

    assertThat(ReconcilerFixtures.payloads(after.published(), NodeGrant.class))
        .containsExactlyInAnyOrderElementsOf(
            ReconcilerFixtures.payloads(before.published(), NodeGrant.class));
    assertThat(after.published())
        .extracting(SignedRecord::version)
        .extracting(RecordVersion::epoch)
        .containsOnly(2L);
    assertThat(before.published())
        .extracting(SignedRecord::version)
        .extracting(RecordVersion::epoch)
        .containsOnly(1L);
  }
}
