// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.gossip.GossipDatagram;
import io.selvedge.replication.gossip.GossipRejectionReason;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.TestRecords;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.replication.trust.LiveRecordListsByWriter;
import io.selvedge.testing.TestKeys;
import io.selvedge.testing.TestPayloads;
import io.selvedge.wire.GossipMessage;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests that a connector deletes the records of nodes that have been permanently removed. */
class GarbageRecordFinderTest {
  private static final Signer ROOT = TestKeys.signer(100);
  private static final Signer AUTHORITY = TestKeys.signer(101);
  private static final Signer SECOND = TestKeys.signer(103);
  private static final ReplicationScope FABRIC = new ReplicationScope.Fabric();
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

  private final SplittableRandom random = new SplittableRandom(1);
  private long sequence = 100;
  private final RecordReplicationStateMachine connector = connector();

  private final List<SignedRecord> baseRecords =
      List.of(
          signed(ROOT, FABRIC, "trust", 0, trust()),
          signed(AUTHORITY, FABRIC, "fabric", 0, TestRecords.settings("beijing")),
          granted(AUTHORITY, 0, 1),
          granted(AUTHORITY, 1, 1));
  private final SignedRecord grant = granted(AUTHORITY, 2, 1);
  private final SignedRecord rosterWithGrant = roster(AUTHORITY, 2, 1, grantOf(2));
  private final SignedRecord endpoint = endpoint(2, 1);
  private final SignedRecord observation =
      TestKeys.signer(0)
          .sign(
              TestRecords.node(2),
              TestRecords.scope(2),
              new RecordVersion(1, 1),
              new Payload.ObservedNatEndpoint(IpAddress.parse("10.99.9.9"), 500, true));
  private final SignedRecord unknown =
      TestKeys.signer(2)
          .sign(
              new RecordType(99),
              TestRecords.node(2),
              TestRecords.scope(2),
              new RecordVersion(1, 2),
              Bytes.ofHex("00"));
  private final SignedRecord emptyRoster = roster(AUTHORITY, 2, 2);

  @Test
  void keepsOnlyRosterOfRemovedNode() {
    receiveAll(baseRecords, List.of(grant, rosterWithGrant, endpoint, observation, unknown));
    assertThat(connector.records().records(TestRecords.scope(2))).hasSize(5);

    var effects = receive(emptyRoster);

    assertThat(connector.records().records(TestRecords.scope(2))).containsExactly(emptyRoster);
    assertThat(deleted(effects)).containsExactlyInAnyOrder(grant, endpoint, observation, unknown);
    assertThat(connector.records().usage(TestKeys.signer(2).key()).records()).isZero();
  }

  @Test
  void rejectsAndCountsResentGarbageRecords() {
    receiveAll(baseRecords, List.of(grant, rosterWithGrant, endpoint, emptyRoster));
    assertThat(receive(endpoint(2, 7))).noneMatch(ReplicationEffect.Store.class::isInstance);
    assertThat(receive(grant)).noneMatch(ReplicationEffect.Store.class::isInstance);
    assertThat(connector.rejections()).containsEntry(GossipRejectionReason.DELETED, 2L);

    var again =
        connector.on(new ReplicationInputEvent.RecordsPublished(List.of(grant)), NOW, random);
    assertThat(again).isEmpty();
  }

  @Test
  void acceptsRecordsOfNodeThatIsGrantedAgain() {
    receiveAll(baseRecords, List.of(grant, rosterWithGrant, endpoint, emptyRoster));
    receiveAll(List.of(granted(AUTHORITY, 2, 3)));
    receiveAll(List.of(endpoint));
    assertThat(connector.records().records(TestRecords.scope(2))).contains(endpoint);
    assertThat(connector.view().endpoint(TestRecords.node(2))).isNotNull();
  }

  @Test
  void keepsRecordsOfNodeWhoseGrantHasNotArrived() {
    receiveAll(baseRecords, List.of(endpoint));
    assertThat(connector.records().records(TestRecords.scope(2))).containsExactly(endpoint);
    receiveAll(List.of(rosterWithGrant));
    assertThat(connector.records().records(TestRecords.scope(2))).contains(endpoint);
  }

  @Test
  void keepsRevocationAndGrantOfRevokedKey() {
    var revocation = revocation(AUTHORITY, 2);
    receiveAll(baseRecords, List.of(grant, rosterWithGrant, endpoint, unknown, observation));
    receive(revocation);

    assertThat(connector.records().records(FABRIC)).contains(revocation);
    assertThat(connector.records().records(TestRecords.scope(2)))
        .containsExactlyInAnyOrder(grant, rosterWithGrant, observation);
  }

  @Test
  void keepsSameRecordsForAnyArrivalOrder() {
    var records =
        new ArrayList<>(
            List.of(grant, rosterWithGrant, endpoint, observation, unknown, emptyRoster));
    records.add(endpoint(2, 2));
    records.add(
        TestKeys.signer(2)
            .sign(
                TestRecords.node(2),
                TestRecords.scope(2),
                new RecordVersion(1, 2),
                new Payload.Endpoint(List.of(IpAddress.parse("10.99.7.7")), 4500, 1)));
    records.addAll(List.of(granted(AUTHORITY, 4, 1), endpoint(4, 1), revocation(AUTHORITY, 4)));
    records.addAll(List.of(granted(SECOND, 3, 1), revocation(SECOND, 3), roster(SECOND, 3, 2)));
    var digests = new ArrayList<Map<ReplicationScope, Bytes>>();
    for (int seed = 0; seed < 40; seed++) {
      var node = connector();
      node.start(baseRecords, NOW, random);
      var order = new ArrayList<>(records);
      for (int round = 0; round < 3; round++) {
        Collections.shuffle(order, new Random(seed * 3L + round));
        order.forEach(record -> receive(node, record));
      }
      var remaining = new TreeMap<ReplicationScope, Bytes>();
      node.records().scopes().forEach(scope -> remaining.put(scope, node.records().digest(scope)));
      digests.add(remaining);
    }
    assertThat(digests).containsOnly(digests.getFirst());
  }

  @Test
  void removedNodeStopsPublishing() {
    var removedNode = node(2);
    removedNode.start(baseRecords, NOW, random);
    for (var record : List.of(grant, rosterWithGrant, emptyRoster)) {
      removedNode.on(new ReplicationInputEvent.RecordsPublished(List.of(record)), NOW, random);
    }
    var underlay = new ReplicationInputEvent.UnderlayChanged(List.of(IpAddress.parse("10.99.2.2")));
    assertThat(removedNode.on(underlay, NOW, random)).isEmpty();
    assertThat(removedNode.records().recordsOf(TestKeys.signer(2).key())).isEmpty();
  }

  @SafeVarargs
  private void receiveAll(Collection<SignedRecord>... batches) {
    for (var batch : batches) {
      for (var record : batch) {
        if (connector.records().size() == 0 || baseRecords.contains(record)) {
          connector.start(List.of(record), NOW, random);
        } else {
          receive(record);
        }
      }
    }
  }

  private List<ReplicationEffect> receive(SignedRecord record) {
    return receive(connector, record);
  }

  private List<ReplicationEffect> receive(RecordReplicationStateMachine node, SignedRecord record) {
    var push = new GossipMessage.Push(List.of(record.bytes()));
    var datagram = GossipDatagram.seal(TestKeys.signer(1), TestKeys.signer(0).key(), push);
    return node.on(
        new ReplicationInputEvent.Datagram(TestRecords.address(1), datagram), NOW, random);
  }

  private static List<SignedRecord> deleted(List<ReplicationEffect> effects) {
    return effects.stream()
        .filter(ReplicationEffect.Delete.class::isInstance)
        .flatMap(effect -> ((ReplicationEffect.Delete) effect).records().stream())
        .toList();
  }

  private static RecordReplicationStateMachine connector() {
    return node(0);
  }

  private static RecordReplicationStateMachine node(int number) {
    return new RecordReplicationStateMachine(
        new RecordReplicationStateMachine.Identity(
            TestRecords.node(number), TestKeys.signer(number), ROOT.key()),
        new IndexedRecordSet(),
        new RecordVersion(1, 0),
        (key, bytes, signature) -> true,
        GossipSettings.DEFAULT);
  }

  private static Payload.TrustBundle trust() {

    return new Payload.TrustBundle(List.of(AUTHORITY.key(), SECOND.key()));
  }

  private static Bytes grantOf(int number) {
    return LiveRecordListsByWriter.hash(RecordType.NODE_GRANT, TestRecords.node(number));
  }

  private SignedRecord granted(Signer writer, int number, long publication) {
    var template = TestRecords.grant(number);
    return signed(
        writer,
        TestRecords.scope(number),
        TestRecords.node(number).uid(),
        publication,
        TestPayloads.grant(
            template.name(),
            template.roles(),
            template.site(),
            "",
            "",
            template.fabricAddress(),
            template.podCidrs(),
            List.of(),
            template.communities(),
            new TreeSet<>(),
            TestKeys.signer(number).key(),
            template.ikeKey()));
  }

  private static SignedRecord endpoint(int number, long version) {
    return TestKeys.signer(number)
        .sign(
            TestRecords.node(number),
            TestRecords.scope(number),
            new RecordVersion(1, version),
            new Payload.Endpoint(List.of(IpAddress.parse("10.99.3.3")), 500, 1));
  }

  private SignedRecord roster(Signer writer, int number, long publication, Bytes... live) {
    var payload = new Payload.Roster(publication, 0, 1, new TreeSet<>(List.of(live)));
    return signed(writer, TestRecords.scope(number), "roster", 0, payload);
  }

  private SignedRecord revocation(Signer writer, int number) {
    var key = TestKeys.signer(number).key();
    return signed(writer, FABRIC, "key:" + key.hex(), 0, new Payload.Revocation(key, "lost"));
  }

  private SignedRecord signed(
      Signer writer, ReplicationScope scope, String uid, long publication, Payload payload) {
    var version = new RecordVersion(1, sequence++);
    var subject = new RecordSubjectId("beijing", uid);
    return writer.sign(
        new RecordHeader(payload.type(), subject, writer.key(), scope, version, publication),
        payload);
  }
}
