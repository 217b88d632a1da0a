// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordType;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.Quota;
import io.selvedge.ratelimit.Rate;
import io.selvedge.replication.gossip.Gossip.Nearness;
import io.selvedge.replication.index.IndexEntry;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.Subscriptions;
import io.selvedge.wire.GossipMessage;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the limits on how many records and bytes a node accepts from one writer.
 */
class WriterQuotasTest {
    private static final Quota SMALL = new Quota(3, 2_000, new Rate(2, 1, 5));

    private final Lone node = new Lone(Subscriptions.ALL, GossipSettings.DEFAULT, 1);

    WriterQuotasTest() {
        node.on(new Gossip.Quoted(writer -> writer.equals(Lone.writer(1)) ? SMALL : null));
        node.meetKeeper(1, new Nearness("s1", RateClass.EDGE));
    }

    @Test
    void moreSlotsThanItsQuotaAreRefusedAndHigherVersionsAreNot() {
        push(Lone.record(1, 1), Lone.record(1, 2), Lone.record(1, 3));

        assertThat(push(Lone.record(1, 4))).containsExactly(Refusal.FULL);
        assertThat(push(endpoint(1, "s1", 9, 100))).isEmpty();
        assertThat(node.gossip.records().size()).isEqualTo(3);
    }

    @Test
    void aHigherVersionMayNotGrowBeyondTheBytes() {
        push(endpoint(1, "s1", 1, 1_500));

        assertThat(push(endpoint(1, "s1", 2, 3_000))).containsExactly(Refusal.FULL);
        assertThat(push(endpoint(1, "s1", 3, 1_600))).isEmpty();
    }

    @Test
    void whoIsTooFastIsHeardLater() {
        for (int version = 1; version <= 3; version++) {
            assertThat(push(endpoint(1, "s", version, 10))).isEmpty();
        }
        var fourth = endpoint(1, "s", 4, 10);
        assertThat(push(fourth)).containsExactly(Refusal.RATE);
        assertThat(pulls(fourth)).as("a rate-limited record is pulled again").isTrue();

        node.tick();

        assertThat(push(fourth)).isEmpty();
    }

    @Test
    void strangersShareWhatThereIsForThem() {
        int taken = 0;
        for (int stranger = 10; stranger < 60; stranger++) {
            for (int i = 0; i < 4; i++) {
                var record = endpoint(stranger, "s" + i, 1, 12_000);
                taken += push(record).isEmpty() ? 1 : 0;
            }
            node.tick();
        }

        assertThat(taken).isBetween(80, 90);
        assertThat(node.gossip.records().bytes())
                .isLessThanOrEqualTo(FloodLimits.MAX_UNKNOWN_WRITER_BYTES);
        assertThat(push(Lone.record(1, 1))).as("a known writer still has quota").isEmpty();
    }

    @Test
    void whatThereWasNoRoomForIsNotPulledUntilThereIs() {
        for (int i = 1; i <= 3; i++) {
            push(Lone.record(1, i));
        }
        var fourth = Lone.record(1, 4);
        assertThat(pulls(fourth)).isTrue();
        push(fourth);
        assertThat(pulls(fourth)).isFalse();

        node.on(new Gossip.Quoted(_ -> Quota.NODE));

        assertThat(pulls(fourth)).isTrue();
        assertThat(push(fourth)).isEmpty();
    }

    @Test
    void aRecordThatReplacesAnotherCountsTwice() {
        node.on(new Gossip.Quoted(_ -> Quota.NODE));
        int taken = 0;
        while (push(Lone.record(1, "one", taken + 1, RecordType.ENDPOINT, 100)).isEmpty()) {
            taken++;
        }

        assertThat(taken).isEqualTo(1 + Quota.NODE.rate().burst() / 2);
    }

    @Test
    void thePublishedIsExempt() {
        var many = new ArrayList<SignedRecord>();
        for (int i = 1; i <= 100; i++) {
            many.add(Lone.record(77, i));
        }
        node.on(new Gossip.Published(many));

        assertThat(node.gossip.records().size()).isEqualTo(100);
    }

    private List<Refusal> push(SignedRecord... records) {
        return Lone.refusals(node.push(Lone.peer(1), records));
    }

    /**
     * Returns whether the node pulls the record when the neighbour lists it.
     */
    private boolean pulls(SignedRecord record) {
        var held =
                new GossipMessage.Held(
                        record.slotHash(),
                        record.version(),
                        Datagrams.shortHash(IndexEntry.of(record)));
        var listing = new GossipMessage.Listing(Lone.FABRIC, null, null, List.of(held));
        return node.receive(Lone.peer(1), listing).stream()
                .anyMatch(effect ->
                        effect instanceof Gossip.Send(_, GossipMessage.Pull(_, List<Bytes> slots))
                                && slots.contains(record.slotHash()));
    }

    private static SignedRecord endpoint(int writer, String subject, int version, int size) {
        return Lone.record(writer, subject, version, RecordType.ENDPOINT, size);
    }
}
