// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.actors.authority.MemoryAuthority;
import io.selvedge.actors.authority.MemoryAuthority.Journaled;
import io.selvedge.actors.authority.Wishes;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.replication.record.SignedRecord;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Runs the entity contract with the in-memory entities that the simulations use.
 */
class MemoryEntitiesTest extends EntitiesContract {
    private final Map<String, List<Journaled>> journals = new HashMap<>();

    @Override
    Lived live(String journal, Wishes wishes, List<SignedRecord> held) throws Exception {
        var authority = new MemoryAuthority("beijing", SIGNER, new Random(2));
        authority.restore(journals.getOrDefault(journal, List.of()));
        var feed = new IntentReconciler(new MemoryEntities(authority), "beijing", new Random(1));
        feed.find(held);
        var problems = feed.fulfil(FedFabrics.wish(wishes));
        journals.put(journal, authority.history());
        return new Lived(feed.published(), authority.decided(), problems);
    }

    @Test
    void whatIsCutOffIsDecidedWhenItIsSaidAgain() throws Exception {
        var authority = new MemoryAuthority("beijing", SIGNER, new Random(2));
        var entities = new MemoryEntities(authority);
        var feed = new IntentReconciler(entities, "beijing", new Random(1));
        var wish = FedFabrics.wish(Wishes.of(0, 1));
        for (int failures = 0; failures < 3; failures++) {
            entities.failNext(1);
            assertThatThrownBy(() -> feed.fulfil(wish))
                    .isInstanceOf(IntentReconciler.Unanswered.class);
        }
        feed.fulfil(wish);
        assertThat(FedFabrics.said(feed.published(), NodeGrant.class)).hasSize(2);
    }
}
