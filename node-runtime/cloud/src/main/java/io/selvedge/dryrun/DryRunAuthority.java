// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dryrun;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.MemoryAuthority;
import io.selvedge.actors.authority.RebuiltJournal;
import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.actors.behavior.MemoryEntities;
import io.selvedge.model.Bytes;
import io.selvedge.model.Intent;
import io.selvedge.model.RecordKey;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecords;
import io.selvedge.replication.record.Signer;
import io.selvedge.replication.trust.View;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;

/** The authority of a fabric in memory, to be told one intent after the other. */
final class DryRunAuthority {
    private final FabricSnapshot ground;
    private final List<DecodedRecord> others;
    private final IntentReconciler feed;

    DryRunAuthority(FabricSnapshot ground) {
        this.ground = ground;
        this.others = ground.saidByOthers();
        var random = new SplittableRandom(0);
        var authority =
                new MemoryAuthority(ground.cluster(), new Unsigned(ground.authority()), random);
        if (ground.isBorn()) {
            var journal =
                    RebuiltJournal.of(
                            ground.cluster(), ground.root(), ground.authority(), ground.held());
            authority.restore(journal.history());
        }
        // No message is lost in a dry run, so no entity has to repeat its commands.
        var entities = new MemoryEntities(authority, MemoryAuthority::deliver);
        this.feed = new IntentReconciler(entities, ground.cluster(), random);
    }

    /** Signs nothing that anybody could take for the authority's word. */
    private record Unsigned(RecordKey key) implements Signer {
        private static final Bytes NONE = Bytes.of(new byte[64]);

        @Override
        public Bytes sign(Bytes bytes) {
            return NONE;
        }
    }

    /**
     * What comes of an intent.
     *
     * @param view what every node would believe that hears all
     * @param problems why something of it cannot be
     */
    record Scene(View view, SortedSet<String> problems) {}

    /** What is there before anything is said. */
    Scene before() {
        var view = View.of(SignedRecords.decoded(ground.held()), ground.root());
        return new Scene(view, new TreeSet<>());
    }

    Scene play(Intent intent, SortedMap<String, NodeKeys> keys) {
        try {
            var problems = feed.fulfil(new IntentReconciler.Wish(intent, keys, new TreeSet<>()));
            var said = new ArrayList<>(others);
            feed.published().forEach(record -> record.statement().ifPresent(said::add));
            return new Scene(View.of(said, ground.root()), problems);
        } catch (IntentReconciler.Unanswered | InterruptedException never) {
            throw new IllegalStateException("entities in memory answer at once", never);
        }
    }
}
