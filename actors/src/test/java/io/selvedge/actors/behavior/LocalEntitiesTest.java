// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.authority.EntityCores;
import io.selvedge.actors.authority.Wishes;
import io.selvedge.actors.persistence.Journal;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.replication.record.SignedRecord;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the entity contract with all entities in one process and an H2 journal.
 */
class LocalEntitiesTest extends EntitiesContract {
    @TempDir private Path folder;

    @Test
    void ordersThatWaitAreJournaledTogetherAndEachSeesThoseBeforeIt() throws Exception {
        int nodes = 100;
        var wishes = Wishes.of(IntStream.range(0, nodes).boxed().toArray(Integer[]::new));

        var first = live("a", wishes, List.of());

        assertThat(first.problems()).isEmpty();
        assertThat(FedFabrics.said(first.published(), NodeGrant.class))
                .extracting(NodeGrant::fabricAddress)
                .hasSize(nodes)
                .doesNotHaveDuplicates();
        assertThat(writesOfTheCluster("a")).isBetween(1L, nodes - 1L);
        assertThat(live("a", wishes, first.published()).events()).isEqualTo(first.events());
    }

    private long writesOfTheCluster(String name) throws Exception {
        var settings = TestJournals.file(folder.resolve(name));
        try (var journal = Journal.open(settings, TestJournals.alone("cloud"))) {
            return FedFabrics.count(
                    journal,
                    "SELECT count(DISTINCT write_timestamp) FROM event_journal WHERE persistence_id LIKE 'Cluster%'");
        }
    }

    @Override
    Lived live(String name, Wishes wishes, List<SignedRecord> held) throws Exception {
        var settings = TestJournals.file(folder.resolve(name));
        try (var journal = Journal.open(settings, TestJournals.alone("cloud"));
                var entities = new LocalEntities(journal, new EntityCores("beijing", SIGNER))) {
            var feed = new IntentReconciler(entities, "beijing", new Random(1));
            feed.find(held);
            var problems = feed.fulfil(FedFabrics.wish(wishes));
            return new Lived(feed.published(), FedFabrics.events(journal), problems);
        }
    }
}
