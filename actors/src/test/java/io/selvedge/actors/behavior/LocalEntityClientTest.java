// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.authority.EntityFactory;
import io.selvedge.actors.authority.FabricFixture;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.replication.record.SignedRecord;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the entity contract with all entities in one process and an H2 journal. */
class LocalEntityClientTest extends EntityClientContract {
  @TempDir private Path directory;

  @Test
  void batchesQueuedCommandsAndAppliesThemInOrder() throws Exception {
    int nodes = 100;
    var fabric = FabricFixture.of(IntStream.range(0, nodes).boxed().toArray(Integer[]::new));

    var first = run("a", fabric, List.of());

    assertThat(first.problems()).isEmpty();
    assertThat(ReconcilerFixtures.payloads(first.published(), NodeGrant.class))
        .extracting(NodeGrant::fabricAddress)
        .hasSize(nodes)
        .doesNotHaveDuplicates();
    assertThat(countFabricEntityWrites("a")).isBetween(1L, nodes - 1L);
    assertThat(run("a", fabric, first.published()).events()).isEqualTo(first.events());
  }

  private long countFabricEntityWrites(String name) throws Exception {
    var settings = TestJournals.file(directory.resolve(name));
    try (var journal = JournalDatabase.open(settings, TestJournals.singleNode("cloud"))) {
      return ReconcilerFixtures.count(
          journal,
          "SELECT count(DISTINCT write_timestamp) FROM event_journal WHERE persistence_id LIKE"
              + " 'Fabric%'");
    }
  }

  @Override
  RunResult run(String name, FabricFixture fabric, List<SignedRecord> stored) throws Exception {
    var settings = TestJournals.file(directory.resolve(name));
    try (var journal = JournalDatabase.open(settings, TestJournals.singleNode("cloud"));
        var entities = new LocalEntityClient(journal, new EntityFactory("beijing", SIGNER))) {
      var reconciler = new IntentReconciler(entities, "beijing", new Random(1));
      reconciler.recoverRecords(stored);
      var problems = reconciler.reconcile(ReconcilerFixtures.desiredState(fabric));
      return new RunResult(
          reconciler.published(), ReconcilerFixtures.countEvents(journal), problems);
    }
  }
}
