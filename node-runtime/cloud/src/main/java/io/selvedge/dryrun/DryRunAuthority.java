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

/**
 * An in-memory authority for dry runs, to which several intents can be applied in sequence.
 */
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

    /**
     * A signer that produces all-zero signatures, so that dry-run records can never pass as real ones.
     */
    private record Unsigned(RecordKey key) implements Signer {
        private static final Bytes NONE = Bytes.of(new byte[64]);

        @Override
        public Bytes sign(Bytes bytes) {
            return NONE;
        }
    }

    /**
     * The result of applying an intent.
     * @param view the view of a node that receives all records
     * @param problems the reasons why parts of the intent cannot be fulfilled
     */
    record Scene(View view, SortedSet<String> problems) {}

    /**
     * Returns the state of the fabric before any intent is applied.
     */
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
            throw new IllegalStateException("in-memory entities must respond synchronously", never);
        }
    }
}
