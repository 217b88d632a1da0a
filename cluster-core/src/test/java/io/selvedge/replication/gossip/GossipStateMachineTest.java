// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.ratelimit.RecordQuota;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import io.selvedge.testing.TestKeys;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.RecordCodec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class GossipStateMachineTest {
  private static final ReplicationScope FABRIC = new ReplicationScope.Fabric();
  private static final ReplicationScope SITE = new ReplicationScope.Site("plant-a");
  private static final Duration UNTIL_QUIET = Duration.ofMillis(200);

  private static final RecordSubjectId PEER = new RecordSubjectId("beijing", "peer");
  private static final GossipMessage ANNOUNCE_ALL =
      new GossipMessage.ReplicatedScopeList(
          true, ReplicationScopeTracker.ALL, null, null, Bytes.EMPTY);

  private final GossipNetwork network = new GossipNetwork(1, new RecordVerifier());

  @Test
  void propagatesChangeAlongChainWithoutTicks() {
    var line = new ArrayList<GossipNetwork.Node>();
    for (int i = 0; i < 8; i++) {
      line.add(network.addWithoutTicks(ReplicationSubscriptions.ALL));
    }
    for (int i = 1; i < 8; i++) {
      network.link(line.get(i - 1), line.get(i));
    }
    network.run(UNTIL_QUIET);

    var record = record(line.getFirst(), FABRIC, 1);
    line.getFirst().publish(record);
    network.run(UNTIL_QUIET);

    assertThat(line).allMatch(node -> node.gossip.records().records().contains(record));
  }

  @Test
  void convergedNodesSendOnlySummaries() {
    var a = network.add(ReplicationSubscriptions.ALL);
    var b = network.add(ReplicationSubscriptions.of(List.of(FABRIC)));
    for (int i = 1; i < 100; i++) {
      a.publish(endpoint(a, FABRIC, "n" + i, i));
    }
    network.link(a, b);
    network.run(Duration.ofSeconds(5));
    assertThat(network.converged()).isTrue();

    network.sent.clear();
    network.run(Duration.ofSeconds(20));

    assertThat(network.sent)
        .hasSizeBetween(20, 42)
        .allMatch(message ->
            message instanceof GossipMessage.Summary
                || message instanceof GossipMessage.SummaryMatched);
    assertThat(a.gossip.isInSync() && b.gossip.isInSync()).isTrue();
  }

  @Test
  void neitherSendsNorStoresUnsubscribedScopes() {
    var a = network.add(ReplicationSubscriptions.ALL);
    var b = network.add(ReplicationSubscriptions.of(List.of(FABRIC)));
    network.link(a, b);
    a.publish(record(a, SITE, 1));
    network.run(Duration.ofSeconds(5));
    assertThat(network.sent).noneMatch(GossipMessage.Push.class::isInstance);

    var pushed = new GossipMessage.Push(List.of(record(a, SITE, 1).bytes()));
    b.on(new GossipStateMachine.MessageReceived(a.id, pushed));

    assertThat(b.gossip.records().size()).isZero();
    assertThat(network.rejected.getLast().reason()).isEqualTo(GossipRejectionReason.NOT_SUBSCRIBED);
  }

  @Test
  void fetchesAddedScopesAndDropsRemovedScopesExceptOwn() {
    var a = network.add(ReplicationSubscriptions.ALL);
    var b = network.add(ReplicationSubscriptions.of(List.of(FABRIC)));
    network.link(a, b);
    var theirs = record(a, SITE, 1);
    var own = record(b, FABRIC, 1);
    a.publish(theirs);
    b.publish(own);

    b.subscribe(ReplicationSubscriptions.of(List.of(FABRIC, SITE)));
    network.run(UNTIL_QUIET);
    assertThat(b.gossip.records().records()).containsExactlyInAnyOrder(own, theirs);

    b.subscribe(ReplicationSubscriptions.NONE);
    assertThat(b.gossip.records().records()).containsExactly(own);
    assertThat(b.dropped).containsExactly(theirs);
  }

  @Test
  void learnsOwnHighestVersionAfterDiskLoss() {
    var a = network.add(ReplicationSubscriptions.ALL);
    var b = network.add(ReplicationSubscriptions.ALL);
    var previous = record(b, FABRIC, 41);
    a.publish(previous);
    b.publish(record(b, FABRIC, 1));
    network.link(a, b);
    network.run(Duration.ofSeconds(3));

    assertThat(b.ahead)
        .containsExactly(
            new GossipStateMachine.OwnVersionConflict(b.signer.key(), previous.version()));

    var above = record(b, FABRIC, 42);
    b.publish(above);
    network.run(UNTIL_QUIET);
    assertThat(a.gossip.records().records()).containsExactly(above);
    assertThat(b.ahead).hasSize(1);
  }

  @Test
  void propagatesEquivocationUntilHigherVersionArrives() {
    var a = network.add(ReplicationSubscriptions.ALL);
    var b = network.add(ReplicationSubscriptions.ALL);
    var c = network.add(ReplicationSubscriptions.ALL);
    var sharedSigner = TestKeys.signer(9);
    a.publish(endpoint(sharedSigner, FABRIC, "n9", 1, 500));
    c.publish(endpoint(sharedSigner, FABRIC, "n9", 1, 501));
    network.link(a, b);
    network.link(b, c);
    network.run(Duration.ofSeconds(10));

    for (var node : network.nodes) {
      assertThat(node.gossip.records().equivocations()).hasSize(1);
      assertThat(node.gossip.records().decoded()).isEmpty();
    }

    c.publish(endpoint(sharedSigner, FABRIC, "n9", 2, 501));
    network.run(UNTIL_QUIET);
    for (var node : network.nodes) {
      assertThat(node.gossip.records().equivocations()).isEmpty();
      assertThat(node.gossip.records().decoded()).hasSize(1);
    }
  }

  @Test
  void rejectsForgedAndMalformedRecordsAndAcceptsOthers() {
    var a = network.add(ReplicationSubscriptions.ALL);
    var b = network.add(ReplicationSubscriptions.ALL);
    network.link(a, b);
    var good = record(a, FABRIC, 1);
    var forged = RecordCodec.record(good.body(), Bytes.of(new byte[64]));
    var noise = Bytes.ofHex("ffff");

    b.on(
        new GossipStateMachine.MessageReceived(
            a.id, new GossipMessage.Push(List.of(noise, forged, good.bytes()))));

    assertThat(network.rejected)
        .extracting(GossipStateMachine.InputRejected::reason)
        .containsExactly(GossipRejectionReason.MALFORMED, GossipRejectionReason.BAD_SIGNATURE);
    assertThat(b.gossip.records().records()).containsExactly(good);
    assertThat(b.stored).containsExactly(good);
  }

  @Test
  void stopsVerifyingRecordsFromSenderOfForgeries() {
    var checked = new ArrayList<SignedRecord>();
    var counted =
        new GossipNetwork(
            1,
            record -> {
              checked.add(record);
              return record.signature().longAt(0) != 0;
            });
    var a = counted.add(ReplicationSubscriptions.ALL);
    var b = counted.add(ReplicationSubscriptions.ALL);
    var c = counted.add(ReplicationSubscriptions.ALL);
    counted.link(a, b);
    counted.link(b, c);
    for (int i = 1; i <= 200; i++) {
      var body = record(a, FABRIC, i).body();
      var forged = RecordCodec.record(body, Bytes.of(new byte[64]));
      b.on(new GossipStateMachine.MessageReceived(a.id, new GossipMessage.Push(List.of(forged))));
    }
    assertThat(checked).hasSizeLessThan(20);

    var good = record(c, FABRIC, 1);
    b.on(
        new GossipStateMachine.MessageReceived(
            c.id, new GossipMessage.Push(List.of(good.bytes()))));
    assertThat(b.gossip.records().records()).containsExactly(good);
  }

  @Test
  void ignoresRequestsFromNonNeighbour() {
    var a = network.add(ReplicationSubscriptions.ALL);
    a.publish(record(a, FABRIC, 1));
    var outsider = new RecordSubjectId("beijing", "outsider");

    a.on(
        new GossipStateMachine.MessageReceived(
            outsider, new GossipMessage.VersionListing(FABRIC, null, null, List.of())));

    assertThat(network.sent).isEmpty();
    assertThat(network.rejected.getLast().reason())
        .isEqualTo(GossipRejectionReason.NOT_A_NEIGHBOUR);
  }

  @Test
  void pushesUrgentRecordsFirstWithinBudgetPerTick() {
    var gossip = newGossip(settings(4_096, 1 << 20));
    var signer = TestKeys.signer(0);
    var records = new ArrayList<SignedRecord>();
    for (int i = 1; i <= 40; i++) {
      records.add(endpoint(signer, FABRIC, "n" + i, i, 500));
    }
    var revocation =
        signer.sign(
            new RecordSubjectId("beijing", "x"),
            FABRIC,
            new RecordVersion(0, 99),
            new Payload.Revocation(TestKeys.signer(3).key(), "lost"));
    records.add(revocation);
    on(gossip, new GossipStateMachine.MessageReceived(PEER, ANNOUNCE_ALL), 0);

    var first = pushed(on(gossip, new GossipStateMachine.RecordsPublished(records), 0));
    var idle = pushed(on(gossip, new GossipStateMachine.RecordsPublished(List.of()), 1));
    var second = pushed(on(gossip, new GossipStateMachine.Tick(), 1_000));

    assertThat(first.getFirst()).isEqualTo(revocation.bytes());
    assertThat(first.stream().mapToInt(Bytes::size).sum()).isBetween(1_000, 4_000 + 1_200);
    assertThat(idle).hasSizeLessThan(8);
    assertThat(second).isNotEmpty();
  }

  /** Thousands of edges that polled at every tick would keep a connector busy for ever. */
  @Test
  void edgeBacksOffFromCloudNodeThatSendsButNeverAgrees() {
    var gossip = newGossip(GossipSettings.DEFAULT);
    on(
        gossip,
        new GossipStateMachine.SubscriptionsChanged(ReplicationSubscriptions.of(List.of(FABRIC))),
        0);
    var connector = new GossipStateMachine.NeighbourInfo("cloud", GossipRateLimitTier.CONNECTOR);
    on(
        gossip,
        new GossipStateMachine.NeighboursChanged(
            "plant-a", GossipRateLimitTier.EDGE, new TreeMap<>(Map.of(PEER, connector))),
        0);

    long polls = 0;
    for (int millis = 0; millis < 60_000; millis += 500) {
      on(
          gossip,
          new GossipStateMachine.MessageReceived(PEER, new GossipMessage.Push(List.of())),
          millis);
      polls +=
          on(gossip, new GossipStateMachine.Tick(), millis).stream()
              .filter(GossipStateMachine.Send.class::isInstance)
              .count();
    }

    assertThat(polls).isBetween(10L, 16L);
  }

  @Test
  void limitsResponsesToFloodingNeighbour() {
    var gossip = newGossip(settings(8, 1 << 20));
    var signer = TestKeys.signer(0);
    on(gossip, new GossipStateMachine.MessageReceived(PEER, ANNOUNCE_ALL), 0);
    for (int i = 1; i <= 40; i++) {
      on(
          gossip,
          new GossipStateMachine.RecordsPublished(
              List.of(endpoint(signer, FABRIC, "n" + i, i, 500))),
          0);
    }
    var wrong = new GossipMessage.ScopeDigest(FABRIC, Bytes.of(new byte[16]));
    var request = new GossipMessage.ScopeDigests(null, null, List.of(wrong));
    long answered = 0;
    for (int i = 0; i < 1_000; i++) {
      answered +=
          on(gossip, new GossipStateMachine.MessageReceived(PEER, request), 1).stream()
              .filter(GossipStateMachine.Send.class::isInstance)
              .count();
    }
    assertThat(answered).isLessThan(8);

    var many = Bytes.ofLongs(LongStream.range(0, 17).toArray());
    var whole = Bytes.ofLongs(1);
    var announcing = new GossipMessage.ReplicatedScopeList(false, whole, null, null, many);
    assertThat(on(gossip, new GossipStateMachine.MessageReceived(PEER, announcing), 60_000))
        .anyMatch(effect ->
            effect instanceof GossipStateMachine.InputRejected rejected
                && rejected.reason() == GossipRejectionReason.FULL);
  }

  @Test
  void fullStoreAcceptsNewVersionsButNoNewSlots() {
    var gossip = newGossip(settings(8, 200));
    on(gossip, new GossipStateMachine.QuotasChanged(_ -> RecordQuota.forCloudNode(10_000)), 0);
    var signer = TestKeys.signer(1);

    push(gossip, endpoint(signer, FABRIC, "n1", 1, 500));
    push(gossip, endpoint(signer, FABRIC, "n2", 2, 500));
    push(gossip, endpoint(signer, FABRIC, "n1", 3, 500));

    assertThat(gossip.records().records()).containsExactly(endpoint(signer, FABRIC, "n1", 3, 500));
  }

  @Test
  void fullStoreAcceptsAuthorityRecords() {
    var gossip = newGossip(settings(8, 200));
    var signer = TestKeys.signer(1);

    push(gossip, endpoint(signer, FABRIC, "n1", 1, 500));
    push(gossip, endpoint(signer, FABRIC, "n2", 2, 500));

    assertThat(gossip.records().size()).isEqualTo(2);
  }

  @Test
  void sendsLargeRecordInOwnDatagram() {
    var a = network.add(ReplicationSubscriptions.ALL);
    var b = network.add(ReplicationSubscriptions.ALL);
    network.link(a, b);
    network.run(UNTIL_QUIET);
    var large =
        a.signer.sign(
            new RecordType(99), a.id, FABRIC, new RecordVersion(0, 5), Bytes.of(new byte[16_000]));
    a.on(
        new GossipStateMachine.RecordsPublished(
            List.of(record(a, FABRIC, 1), large, record(a, SITE, 2))));
    network.run(UNTIL_QUIET);

    assertThat(b.gossip.records().size()).isEqualTo(3);
  }

  private static GossipSettings settings(int maxQueuedSlots, long maxStoredBytes) {
    return new GossipSettings(
        Duration.ofSeconds(1), 4_000, 1 << 20, maxQueuedSlots, 16, maxStoredBytes, 4, 16);
  }

  private static GossipStateMachine newGossip(GossipSettings settings) {
    Set<RecordPublicKey> own = Set.of(TestKeys.signer(0).key());
    var gossip =
        new GossipStateMachine(own, new IndexedRecordSet(), new RecordVerifier(), settings);
    on(gossip, new GossipStateMachine.SubscriptionsChanged(ReplicationSubscriptions.ALL), 0);
    var near = new GossipStateMachine.NeighbourInfo("plant-b", GossipRateLimitTier.EDGE);
    on(
        gossip,
        new GossipStateMachine.NeighboursChanged(
            "plant-a", GossipRateLimitTier.EDGE, new TreeMap<>(Map.of(PEER, near))),
        0);
    on(gossip, new GossipStateMachine.QuotasChanged(_ -> RecordQuota.AUTHORITY), 0);
    return gossip;
  }

  private static List<GossipStateMachine.Effect> on(
      GossipStateMachine gossip, GossipStateMachine.Input input, long millis) {
    return gossip.on(input, Instant.ofEpochMilli(millis), new Random(1));
  }

  private static void push(GossipStateMachine gossip, SignedRecord record) {
    on(
        gossip,
        new GossipStateMachine.MessageReceived(
            PEER, new GossipMessage.Push(List.of(record.bytes()))),
        0);
  }

  private static List<Bytes> pushed(List<GossipStateMachine.Effect> effects) {
    var records = new ArrayList<Bytes>();
    for (var effect : effects) {
      if (effect instanceof GossipStateMachine.Send(_, GossipMessage.Push(var pushed))) {
        records.addAll(pushed);
      }
    }
    return records;
  }

  private static SignedRecord record(GossipNetwork.Node node, ReplicationScope scope, int version) {
    return endpoint(node, scope, node.id.uid(), version);
  }

  private static SignedRecord endpoint(
      GossipNetwork.Node node, ReplicationScope scope, String uid, int version) {
    return endpoint(node.signer, scope, uid, version, 500);
  }

  private static SignedRecord endpoint(
      RecordSigner signer, ReplicationScope scope, String uid, int version, int port) {
    return signer.sign(
        new RecordSubjectId("beijing", uid),
        scope,
        new RecordVersion(0, version),
        new Payload.Endpoint(List.of(), port, 1));
  }
}
