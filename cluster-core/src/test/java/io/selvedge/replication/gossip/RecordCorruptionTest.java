// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.node.RecordReplicationStateMachine;
import io.selvedge.replication.node.ReplicationEffect;
import io.selvedge.replication.node.ReplicationInputEvent;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import io.selvedge.testing.TestKeys;
import io.selvedge.testing.TestPayloads;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that a record which becomes corrupt on the disk of a running node is treated as a fault,
 * not as a deletion.
 */
class RecordCorruptionTest {
  private static final Signer ROOT = TestKeys.signer(100);
  private static final Signer EDGE = TestKeys.signer(2);
  private static final ReplicationScope FABRIC = new ReplicationScope.Fabric();
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

  private final Map<Bytes, SignedRecord> disk = new HashMap<>();
  private final IndexedRecordSet stored = new IndexedRecordSet(disk::get);
  private final SplittableRandom random = new SplittableRandom(1);
  private final RecordReplicationStateMachine node =
      new RecordReplicationStateMachine(
          new RecordReplicationStateMachine.Identity(
              TestRecords.node(1), TestKeys.signer(1), ROOT.key()),
          stored,
          new RecordVersion(1, 0),
          new RecordVerifier(),
          GossipSettings.DEFAULT);
  private final SignedRecord settings = signed(1, "fabric", TestRecords.settings("beijing"));
  private final SignedRecord revocation = revocation(2);

  @BeforeEach
  void start() {
    var grants = List.of(grant(1), grant(2), settings, revocation);
    perform(node.start(grants, NOW, random));
    assertThat(node.view().isRevoked(EDGE.key())).isTrue();
  }

  @Test
  void refetchesCorruptRecordFromNeighbour() {
    var network = new GossipNetwork(1, _ -> true);
    var a = network.add(ReplicationSubscriptions.of(List.of(FABRIC)));
    var b = network.add(ReplicationSubscriptions.of(List.of(FABRIC)));
    a.publish(settings);
    a.publish(revocation);
    network.link(a, b);
    network.run(Duration.ofSeconds(3));
    b.corrupt(revocation);

    assertThat(b.gossip.records().records()).containsExactly(settings);
    network.run(Duration.ofSeconds(3));

    assertThat(b.gossip.records().records()).hasSize(2).contains(revocation);
    assertThat(network.converged()).isTrue();
  }

  @Test
  void dropsCorruptRecordButKeepsItInView() {
    var before = stored.digest(FABRIC);
    corruptAndRead(revocation);

    assertThat(stored.losses(FABRIC)).containsKey(revocation.slotHash());
    assertThat(stored.digest(FABRIC)).isNotEqualTo(before);
    assertThat(node.view().isRevoked(EDGE.key())).isTrue();

    publish(revocation);
    assertThat(stored.records(FABRIC)).contains(revocation);
    assertThat(stored.losses(FABRIC)).isEmpty();
  }

  @Test
  void doesNotReplaceCorruptRecordWithOlderVersion() {
    var newer = signed(9, "fabric", TestRecords.settings("renamed"));
    publish(newer);
    corruptAndRead(newer);

    assertThat(stored.previewMerge(settings)).isEqualTo(IndexedRecordSet.MergeResult.SUPERSEDED);
    publish(settings);
    assertThat(stored.records(FABRIC)).doesNotContain(settings);
    assertThat(node.view().settings())
        .satisfies(trusted -> assertThat(String.valueOf(trusted)).contains("renamed"));
  }

  @Test
  void keepsEquivocatingSlotUntrustedWhenOneRecordIsCorrupt() {
    var other = signed(1, "fabric", TestRecords.settings("liar"));
    publish(other);
    assertThat(node.view().settings()).isNull();
    corruptAndRead(other);
    assertThat(node.view().settings()).isNull();
    assertThat(stored.records(FABRIC)).doesNotContain(settings, other);
  }

  @Test
  void republishesCorruptOwnRecordWithHigherVersion() {
    var underlay = new ReplicationInputEvent.UnderlayChanged(List.of(IpAddress.parse("10.99.2.2")));
    perform(node.on(underlay, NOW, random));
    var original = endpoint();
    disk.remove(original.hash());
    stored.records(TestRecords.scope(1));
    perform(node.on(new ReplicationInputEvent.Tick(), NOW, random));
    perform(node.on(new ReplicationInputEvent.Tick(), NOW, random));

    assertThat(endpoint().version()).isGreaterThan(original.version());
  }

  private void corruptAndRead(SignedRecord record) {
    disk.remove(record.hash());
    stored.records(FABRIC);
    publish(signed(1, "trust", new Payload.TrustBundle(List.of())));
    perform(node.on(new ReplicationInputEvent.Tick(), NOW, random));
  }

  private SignedRecord endpoint() {
    return stored.records(TestRecords.scope(1)).stream()
        .filter(record -> record.header().type().equals(RecordType.ENDPOINT))
        .findFirst()
        .orElseThrow();
  }

  private void publish(SignedRecord record) {
    perform(node.on(new ReplicationInputEvent.RecordsPublished(List.of(record)), NOW, random));
  }

  private void perform(List<ReplicationEffect> effects) {
    for (var effect : effects) {
      if (effect instanceof ReplicationEffect.Store(var records)) {
        records.forEach(record -> disk.put(record.hash(), record));
      }
    }
    node.evictBodies();
  }

  private static SignedRecord grant(int number) {
    var key = TestKeys.signer(number).key();
    var template = TestRecords.grant(number);
    var grant =
        TestPayloads.grant(
            template.name(),
            template.roles(),
            template.site(),
            "",
            "",
            template.fabricAddress(),
            template.podCidrs(),
            template.publicAddresses(),
            template.communities(),
            template.backbone(),
            key,
            template.ikeKey());
    return ROOT.sign(
        TestRecords.node(number), TestRecords.scope(number), new RecordVersion(1, 1), grant);
  }

  private static SignedRecord revocation(int number) {
    var key = TestKeys.signer(number).key();
    return signed(1, "key:" + key.hex(), new Payload.Revocation(key, "lost"));
  }

  private static SignedRecord signed(long version, String uid, Payload payload) {
    return ROOT.sign(
        new RecordSubjectId("beijing", uid), FABRIC, new RecordVersion(1, version), payload);
  }
}
