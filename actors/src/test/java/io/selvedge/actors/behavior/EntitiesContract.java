// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.authority.Wishes;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.Version;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.SignedRecord;
import java.util.Collection;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Checks, for each way of hosting the entities, that commands take effect once and that the state survives a restart.
 */
abstract class EntitiesContract {
    static final RecordSigner SIGNER = Wishes.signer();

    private static final Wishes WISHES = Wishes.of(0, 1, 2).community("red", 1, 2);

    /**
     * The result of one run of the entities: the published records, the number of journaled events and the reported problems.
     */
    record Lived(List<SignedRecord> published, long events, Collection<String> problems) {}

    /**
     * Starts the entities on the named journal, feeds them the records stored on the nodes, applies the desired state and stops them.
     */
    abstract Lived live(String journal, Wishes wishes, List<SignedRecord> held) throws Exception;

    @Test
    void grantsWhatIsWantedAndPublishesNothingAnewAfterARestart() throws Exception {
        var first = live("a", WISHES, List.of());

        assertThat(first.problems()).isEmpty();
        assertThat(FedFabrics.said(first.published(), NodeGrant.class))
                .extracting(NodeGrant::name)
                .containsExactlyInAnyOrder("node0", "node1", "node2");
        assertThat(FedFabrics.said(first.published(), Community.class)).hasSize(1);
        var again = live("a", WISHES, first.published());
        assertThat(again.published()).containsExactlyInAnyOrderElementsOf(first.published());
        assertThat(again.events()).isEqualTo(first.events());
    }

    @Test
    void saysWhatIsWrongAndGrantsTheRest() throws Exception {
        var lived = live("a", WISHES.unregistered(2), List.of());

        assertThat(lived.problems())
                .containsExactly(
                        "node node2 has no registered keys yet; 'selvedge invite node2' lets its machine join");
        assertThat(FedFabrics.said(lived.published(), NodeGrant.class)).hasSize(2);
    }

    @Test
    void revokesTheKeyOfANodeThatIsNoLongerWanted() throws Exception {
        live("a", WISHES, List.of());

        var without = live("a", Wishes.of(0, 1), List.of());

        assertThat(FedFabrics.said(without.published(), Revocation.class))
                .extracting(Revocation::revoked)
                .containsExactly(Wishes.keys(2, 0).recordKey());
    }

    @Test
    void aLostJournalIsMadeGoodFromTheFabricInANewEpoch() throws Exception {
        var before = live("a", WISHES, List.of());

        var after = live("b", WISHES, before.published());

        assertThat(FedFabrics.said(after.published(), NodeGrant.class))
                .containsExactlyInAnyOrderElementsOf(
                        FedFabrics.said(before.published(), NodeGrant.class));
        assertThat(after.published())
                .extracting(SignedRecord::version)
                .extracting(Version::epoch)
                .containsOnly(2L);
        assertThat(before.published())
                .extracting(SignedRecord::version)
                .extracting(Version::epoch)
                .containsOnly(1L);
    }
}
