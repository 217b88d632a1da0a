// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordType;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.RecordQuota;
import io.selvedge.ratelimit.TokenBucketRate;
import io.selvedge.replication.gossip.GossipStateMachine.NeighbourInfo;
import io.selvedge.replication.index.RecordIndexEntry;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import io.selvedge.wire.GossipMessage;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the limits on how many records and bytes a node accepts from one writer. */
class RecordWriterQuotaEnforcerTest {
  private static final RecordQuota SMALL = new RecordQuota(3, 2_000, new TokenBucketRate(2, 1, 5));

  private final TestGossip node =
      new TestGossip(ReplicationSubscriptions.ALL, GossipSettings.DEFAULT, 1);

  RecordWriterQuotaEnforcerTest() {
    node.on(
        new GossipStateMachine.QuotasChanged(
            writer -> writer.equals(TestGossip.writer(1)) ? SMALL : null));
    node.addSubscriber(1, new NeighbourInfo("s1", GossipRateLimitTier.EDGE));
  }

  @Test
  void rejectsSlotsAboveQuotaButAcceptsHigherVersions() {
    push(TestGossip.record(1, 1), TestGossip.record(1, 2), TestGossip.record(1, 3));

    assertThat(push(TestGossip.record(1, 4))).containsExactly(GossipRejectionReason.FULL);
    assertThat(push(endpoint(1, "s1", 9, 100))).isEmpty();
    assertThat(node.gossip.records().size()).isEqualTo(3);
  }

  @Test
  void rejectsHigherVersionAboveByteQuota() {
    push(endpoint(1, "s1", 1, 1_500));

    assertThat(push(endpoint(1, "s1", 2, 3_000))).containsExactly(GossipRejectionReason.FULL);
    assertThat(push(endpoint(1, "s1", 3, 1_600))).isEmpty();
  }

  @Test
  void acceptsRateLimitedRecordLater() {
    for (int version = 1; version <= 3; version++) {
      assertThat(push(endpoint(1, "s", version, 10))).isEmpty();
    }
    var fourth = endpoint(1, "s", 4, 10);
    assertThat(push(fourth)).containsExactly(GossipRejectionReason.RATE);
    assertThat(pulls(fourth)).as("a rate-limited record is pulled again").isTrue();

    node.tick();

    assertThat(push(fourth)).isEmpty();
  }

  @Test
  void unknownWritersShareOneQuota() {
    int accepted = 0;
    for (int unknownWriter = 10; unknownWriter < 60; unknownWriter++) {
      for (int i = 0; i < 4; i++) {
        var record = endpoint(unknownWriter, "s" + i, 1, 12_000);
        accepted += push(record).isEmpty() ? 1 : 0;
      }
      node.tick();
    }

    assertThat(accepted).isBetween(80, 90);
    assertThat(node.gossip.records().bytes())
        .isLessThanOrEqualTo(FloodLimits.MAX_UNKNOWN_WRITER_BYTES);
    assertThat(push(TestGossip.record(1, 1))).as("a known writer still has quota").isEmpty();
  }

  @Test
  void doesNotPullRejectedRecordUntilQuotaGrows() {
    for (int i = 1; i <= 3; i++) {
      push(TestGossip.record(1, i));
    }
    var fourth = TestGossip.record(1, 4);
    assertThat(pulls(fourth)).isTrue();
    push(fourth);
    assertThat(pulls(fourth)).isFalse();

    node.on(new GossipStateMachine.QuotasChanged(_ -> RecordQuota.NODE));

    assertThat(pulls(fourth)).isTrue();
    assertThat(push(fourth)).isEmpty();
  }

  @Test
  void replacementRecordCostsTwoTokens() {
    node.on(new GossipStateMachine.QuotasChanged(_ -> RecordQuota.NODE));
    int accepted = 0;
    while (push(TestGossip.record(1, "one", accepted + 1, RecordType.ENDPOINT, 100)).isEmpty()) {
      accepted++;
    }

    assertThat(accepted).isEqualTo(1 + RecordQuota.NODE.rate().burst() / 2);
  }

  @Test
  void exemptsLocallyPublishedRecords() {
    var many = new ArrayList<SignedRecord>();
    for (int i = 1; i <= 100; i++) {
      many.add(TestGossip.record(77, i));
    }
    node.on(new GossipStateMachine.RecordsPublished(many));

    assertThat(node.gossip.records().size()).isEqualTo(100);
  }

  private List<GossipRejectionReason> push(SignedRecord... records) {
    return TestGossip.rejections(node.push(TestGossip.peer(1), records));
  }

  /** Returns whether the node pulls the record when the neighbour lists it. */
  private boolean pulls(SignedRecord record) {
    var listed =
        new GossipMessage.ListedRecord(
            record.slotHash(),
            record.version(),
            GossipMessageSplitter.shortHash(RecordIndexEntry.of(record)));
    var listing = new GossipMessage.VersionListing(TestGossip.FABRIC, null, null, List.of(listed));
    return node.receive(TestGossip.peer(1), listing).stream()
        .anyMatch(effect ->
            effect instanceof GossipStateMachine.Send(_, GossipMessage.Pull(_, List<Bytes> slots))
                && slots.contains(record.slotHash()));
  }

  private static SignedRecord endpoint(int writer, String subject, int version, int size) {
    return TestGossip.record(writer, subject, version, RecordType.ENDPOINT, size);
  }
}
