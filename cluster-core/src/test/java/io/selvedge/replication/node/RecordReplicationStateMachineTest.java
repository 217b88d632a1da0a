// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import static io.selvedge.replication.node.LanAnnouncementFilter.MAX_ANNOUNCEMENTS_PER_TICK;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.gossip.GossipDatagram;
import io.selvedge.replication.gossip.GossipRejectionReason;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.ReplicationScopeTracker;
import io.selvedge.replication.gossip.TestRecords;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.index.ReplicationScopeHashSet;
import io.selvedge.replication.node.ReplicationEffect.AnnounceOnLan;
import io.selvedge.replication.node.ReplicationEffect.DuplicateIdentity;
import io.selvedge.replication.node.ReplicationEffect.Rejected;
import io.selvedge.replication.node.ReplicationEffect.ReserveVersions;
import io.selvedge.replication.node.ReplicationEffect.Send;
import io.selvedge.replication.node.ReplicationEffect.Store;
import io.selvedge.replication.node.ReplicationEffect.ViewUpdated;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedEnvelope;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.testing.TestKeys;
import io.selvedge.testing.TestPayloads;
import io.selvedge.wire.GossipCodec;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecordException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntFunction;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the record replica of edge 1. The test acts as its neighbours. */
class RecordReplicationStateMachineTest {
  private static final Signer ROOT = TestKeys.signer(100);
  private static final Signer AUTHORITY = TestKeys.signer(101);
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  private static final IpAddress UNDERLAY = IpAddress.parse("10.99.2.2");
  private static final IpAddress MOVED = IpAddress.parse("10.99.3.3");

  private static final ReplicationScope OTHERS = new ReplicationScope.OfCommunity("others");

  private final SplittableRandom random = new SplittableRandom(1);
  private final List<SignedRecord> enrollment = new ArrayList<>();
  private final Map<Integer, Long> versions = new TreeMap<>();
  private RecordReplicationStateMachine node = node(1);

  @BeforeEach
  void enroll() {
    enrollment.add(
        publish(
            ROOT,
            new ReplicationScope.Fabric(),
            "trust",
            new Payload.TrustBundle(List.of(AUTHORITY.key()))));
    enrollment.add(
        publish(
            AUTHORITY, new ReplicationScope.Fabric(), "fabric", TestRecords.settings("beijing")));
    for (int each = 0; each < 3; each++) {
      enrollment.add(grant(each));
    }
    enrollment.add(
        publish(
            AUTHORITY,
            new ReplicationScope.OfCommunity("line"),
            "community:line",
            TestRecords.line(1, 2)));
    node.start(enrollment, NOW, random);
  }

  @Test
  void restoresOnlyThoseEnrolledEdgesThatItStillReplicates() {
    assertThat(node.view().grant(TestRecords.node(2))).isNotNull();
    var moved = grant(17);
    var left =
        publish(
            AUTHORITY,
            OTHERS,
            "community:others",
            new Payload.Community("others", new TreeSet<>()));
    enrollment.addAll(List.of(moved, left));
    node.records().records(TestRecords.scope(2)).forEach(node.records()::remove);

    node =
        new RecordReplicationStateMachine(
            self(1), node.records(), new RecordVersion(1, 64), new RecordVerifier(), settings());
    node.start(enrollment, NOW, random);

    assertThat(node.records().scopes())
        .contains(TestRecords.scope(2))
        .doesNotContain(moved.scope(), left.scope());
  }

  @Test
  void reservesVersionsAndStoresBeforeSending() {
    node.on(
        new ReplicationInputEvent.ReachablePeersChanged(new TreeSet<>(Set.of(TestRecords.node(0)))),
        NOW,
        random);
    receive(
        0,
        new GossipMessage.ReplicatedScopeList(
            true, ReplicationScopeTracker.ALL, null, null, Bytes.EMPTY));
    var effects =
        node.on(new ReplicationInputEvent.UnderlayChanged(List.of(UNDERLAY)), NOW, random);

    var kinds = effects.stream().<Class<?>>map(Object::getClass).distinct().toList();
    assertThat(kinds.getFirst()).isEqualTo(ReserveVersions.class);
    assertThat(kinds.indexOf(Store.class)).isLessThan(kinds.indexOf(Send.class)).isPositive();
    assertThat(kinds).contains(Send.class, ViewUpdated.class);
  }

  @Test
  void publishesOnlyChangedRecords() {
    assertThat(endpoint(UNDERLAY)).isEqualTo(new RecordVersion(1, 1));
    assertThat(node.on(new ReplicationInputEvent.UnderlayChanged(List.of(UNDERLAY)), NOW, random))
        .isEmpty();
    assertThat(node.on(new ReplicationInputEvent.UnderlayChanged(List.of()), NOW, random))
        .isEmpty();
    assertThat(endpoint(MOVED)).isEqualTo(new RecordVersion(1, 2));
  }

  @Test
  void neverRepeatsVersionAfterCrash() {
    var before = endpoint(UNDERLAY);
    var reserved = new RecordVersion(1, 64);
    node =
        new RecordReplicationStateMachine(
            self(1), node.records(), reserved, new RecordVerifier(), settings());
    node.start(enrollment, NOW, random);
    assertThat(endpoint(MOVED)).isGreaterThan(before).isGreaterThan(reserved);
  }

  @Test
  void republishesAboveVersionOfEarlierIncarnation() {
    endpoint(UNDERLAY);
    receiveRecord(1, ownEndpoint(900));
    tick(3);
    assertThat(endpointVersion()).isGreaterThan(new RecordVersion(1, 900));
  }

  @Test
  void pausesPublishingWhileAnotherNodeUsesSameKey() {
    endpoint(UNDERLAY);
    var effects = new ArrayList<ReplicationEffect>();
    for (int round = 1; round <= 4; round++) {
      receiveRecord(1, ownEndpoint(1_000L * round));
      effects.addAll(tick(20));
    }
    assertThat(effects).containsOnlyOnce(new DuplicateIdentity(true));
    var before = endpointVersion();
    node.on(new ReplicationInputEvent.UnderlayChanged(List.of(MOVED)), NOW, random);
    assertThat(endpointVersion()).isEqualTo(before);

    assertThat(tick(90)).contains(new DuplicateIdentity(false));
    var recovered = endpointVersion();
    assertThat(recovered).isGreaterThan(before);
    assertThat(endpoint(MOVED)).as("the move is already published").isEqualTo(recovered);
  }

  @Test
  void admitsOnlyDatagramsSealedWithKeyGrantedForAddress() {
    var message = new GossipMessage.Pull(new ReplicationScope.Fabric(), List.of());
    var genuine = sealed(2, message);
    var wrongKey = sealed(7, message);
    byte[] corrupted = genuine.toArray();
    corrupted[4] ^= 1;

    assertThat(rejections(TestRecords.address(9), genuine))
        .contains("does not belong to a trusted node");
    assertThat(rejections(TestRecords.address(2), wrongKey)).contains("is not authenticated");
    assertThat(rejections(TestRecords.address(2), Bytes.of(corrupted)))
        .contains("is not authenticated");
    assertThat(rejections(TestRecords.address(2), genuine)).doesNotContain("authenticated");
    assertThat(node.rejections())
        .containsOnly(
            Map.entry(GossipRejectionReason.NOT_A_NODE, 1L),
            Map.entry(GossipRejectionReason.WRONG_KEY, 2L),
            Map.entry(GossipRejectionReason.NOT_A_NEIGHBOUR, 1L));
  }

  @Test
  void sendsAndReceivesRelayFallbackNotice() {
    var notice = new GossipMessage.RelayFallbackNotice();
    assertThat(node.on(new ReplicationInputEvent.FellBackToRelay(TestRecords.node(2)), NOW, random))
        .contains(
            new Send(
                TestRecords.address(2),
                GossipDatagram.seal(TestKeys.signer(1), TestKeys.signer(2).key(), notice)));
    var theirs = sealed(2, notice);
    assertThat(
            node.on(
                new ReplicationInputEvent.Datagram(TestRecords.address(2), theirs), NOW, random))
        .containsExactly(new ReplicationEffect.PeerFellBackToRelay(TestRecords.node(2)));
  }

  @Test
  void rejectsDatagramsFromRevokedNode() {
    var revocation = new Payload.Revocation(TestKeys.signer(2).key(), "lost");
    var record = publish(AUTHORITY, new ReplicationScope.Fabric(), "key:2", revocation);
    node.on(new ReplicationInputEvent.RecordsPublished(List.of(record)), NOW, random);
    var message = new GossipMessage.Pull(new ReplicationScope.Fabric(), List.of());
    assertThat(rejections(TestRecords.address(2), sealed(2, message)))
        .contains("does not belong to a trusted node");
  }

  @Test
  void learnsPeerEndpointFromLanAnnouncement() {
    var other = node(2);
    other.start(enrollment, NOW, random);
    var announced =
        other.on(new ReplicationInputEvent.UnderlayChanged(List.of(MOVED)), NOW, random).stream()
            .filter(AnnounceOnLan.class::isInstance)
            .map(effect -> ((AnnounceOnLan) effect).announcement())
            .findFirst()
            .orElseThrow();

    var effects = node.on(new ReplicationInputEvent.AnnouncementReceived(announced), NOW, random);

    assertThat(effects).anyMatch(ViewUpdated.class::isInstance);
    var trusted = node.view().endpoint(TestRecords.node(2));
    assertThat(trusted).isNotNull();
    assertThat(node.on(new ReplicationInputEvent.AnnouncementReceived(announced), NOW, random))
        .as("a repeated announcement")
        .noneMatch(Store.class::isInstance);
  }

  @Test
  void rejectsForgedAnnouncement() {
    var forged = endpointOfTwo(TestKeys.signer(7), 99);
    receiveAnnouncement(forged);
    assertThat(node.view().endpoint(TestRecords.node(2))).isNull();

    byte[] changed = endpointOfTwo(TestKeys.signer(2), 100).bytes().toArray();
    changed[changed.length - 1] ^= 1;
    var announcement = GossipCodec.encode(new GossipMessage.Push(List.of(Bytes.of(changed))));
    assertThat(node.on(new ReplicationInputEvent.AnnouncementReceived(announcement), NOW, random))
        .anyMatch(Rejected.class::isInstance);
  }

  @Test
  void rateLimitsAnnouncements() {
    long processed = 0;
    for (int i = 0; i < 2 * MAX_ANNOUNCEMENTS_PER_TICK; i++) {
      processed +=
          node
              .on(
                  new ReplicationInputEvent.AnnouncementReceived(Bytes.of(new byte[] {1})),
                  NOW,
                  random)
              .stream()
              .filter(Rejected.class::isInstance)
              .count();
    }
    assertThat(processed).isEqualTo(MAX_ANNOUNCEMENTS_PER_TICK);
    assertThat(node.rejections())
        .containsEntry(GossipRejectionReason.RATE, (long) MAX_ANNOUNCEMENTS_PER_TICK)
        .containsEntry(GossipRejectionReason.MALFORMED, (long) MAX_ANNOUNCEMENTS_PER_TICK);
    tick(1);
    assertThat(
            node.on(
                new ReplicationInputEvent.AnnouncementReceived(Bytes.of(new byte[] {1})),
                NOW,
                random))
        .hasSize(1);
  }

  @Test
  void replayedAnnouncementsDoNotBlockNewOnes() {
    receiveAnnouncement(endpointOfTwo(TestKeys.signer(2), 1_000));
    tick(1);
    for (int captured = 1; captured <= 2 * MAX_ANNOUNCEMENTS_PER_TICK; captured++) {
      receiveAnnouncement(endpointOfTwo(TestKeys.signer(2), captured));
    }

    var honest = endpointOfTwo(TestKeys.signer(2), 1_001);
    receiveAnnouncement(honest);
    assertThat(node.records().records(honest.slot())).containsExactly(honest);
    assertThat(node.rejections()).isEmpty();
  }

  @Test
  void sendsEdgeOnlyScopesThatItsGrantAllows() {
    var connector = node(0);
    connector.start(enrollment, NOW, random);
    var secret =
        publish(
            AUTHORITY,
            OTHERS,
            "community:others",
            new Payload.Community("others", new TreeSet<>()));
    connector.on(new ReplicationInputEvent.RecordsPublished(List.of(secret)), NOW, random);
    connector.on(
        new ReplicationInputEvent.ReachablePeersChanged(new TreeSet<>(Set.of(TestRecords.node(1)))),
        NOW,
        random);
    var hashes = ReplicationScopeHashSet.of(List.of(OTHERS));

    for (var request :
        List.of(
            new GossipMessage.ReplicatedScopeList(
                true, ReplicationScopeTracker.ALL, null, null, Bytes.EMPTY),
            new GossipMessage.ReplicatedScopeList(
                false, hashes.digest(), null, null, hashes.packed()),
            new GossipMessage.Pull(OTHERS, List.of(secret.slotHash())),
            new GossipMessage.VersionListing(OTHERS, null, null, List.of()),
            new GossipMessage.BucketDigests(OTHERS, 0, 0, Bytes.ofLongs(1)),
            new GossipMessage.ScopeDigests(null, null, List.of()))) {
      var datagram = GossipDatagram.seal(TestKeys.signer(1), TestKeys.signer(0).key(), request);
      var answers =
          connector.on(
              new ReplicationInputEvent.Datagram(TestRecords.address(1), datagram), NOW, random);
      assertThat(answers)
          .as("%s", request)
          .noneMatch(effect -> effect instanceof Send(_, var reply) && revealsData(reply));
    }
    assertThat(connector.rejections()).containsEntry(GossipRejectionReason.NOT_GRANTED, 4L);
  }

  /**
   * Returns whether the datagram reveals more than a summary digest of the scopes that both nodes
   * replicate.
   */
  private static boolean revealsData(Bytes datagram) {
    try {
      var message = GossipCodec.decode(GossipDatagram.body(datagram));
      return !(message instanceof GossipMessage.Summary);
    } catch (MalformedRecordException impossible) {
      throw new AssertionError(impossible);
    }
  }

  @Test
  void doesNotParseUnverifiedOrOversizedDatagram() {
    var garbage = Bytes.of(new byte[40]);
    var sender = TestKeys.signer(2);
    var code =
        sender.authenticate(
            TestKeys.signer(1).key(), Bytes.concat(List.of(sender.key().bytes(), garbage)));
    var prefix = Arrays.copyOf(Objects.requireNonNull(code).toArray(), GossipDatagram.OVERHEAD);
    var authentic = Bytes.concat(List.of(Bytes.of(prefix), garbage));
    byte[] corrupted = authentic.toArray();
    corrupted[corrupted.length - 1] ^= 1;

    assertThat(rejections(TestRecords.address(2), authentic)).contains("MALFORMED");
    assertThat(rejections(TestRecords.address(2), Bytes.of(corrupted))).contains("WRONG_KEY");
    assertThat(rejections(TestRecords.address(2), Bytes.of(new byte[SignedEnvelope.SIZE_MAX + 1])))
        .contains("the limit is " + SignedEnvelope.SIZE_MAX);
  }

  @Test
  void limitsAuthenticationPerSender() {
    var message = new GossipMessage.Pull(new ReplicationScope.Fabric(), List.of());
    var forged = sealed(7, message);
    for (int i = 0; i < 10_000; i++) {
      node.on(new ReplicationInputEvent.Datagram(TestRecords.address(2), forged), NOW, random);
    }
    long checked = node.rejections().getOrDefault(GossipRejectionReason.WRONG_KEY, 0L);
    assertThat(checked).isBetween(1L, 2_000L);
    assertThat(node.rejections().get(GossipRejectionReason.RATE)).isEqualTo(10_000 - checked);

    assertThat(rejections(TestRecords.address(0), forged)).contains("WRONG_KEY");
    var afterFlood = new ReplicationInputEvent.Datagram(TestRecords.address(2), forged);
    node.on(afterFlood, NOW.plusSeconds(10), random);
    assertThat(node.rejections()).containsEntry(GossipRejectionReason.WRONG_KEY, checked + 2);
  }

  private static Bytes sealed(int sender, GossipMessage message) {
    return GossipDatagram.seal(TestKeys.signer(sender), TestKeys.signer(1).key(), message);
  }

  @Test
  void countsDatagramsDroppedByQueueOverflow() {
    node.on(new ReplicationInputEvent.QueueOverflowed(7), NOW, random);
    assertThat(node.rejections()).containsExactly(Map.entry(GossipRejectionReason.QUEUE_FULL, 7L));
  }

  @Test
  void cloudNodeRateLimitsDatagramsFromEdge() {
    IntFunction<GossipMessage> agreed =
        i -> new GossipMessage.SummaryMatched(Bytes.ofLongs(i), false);

    assertThat(admittedInTenSeconds(0, 32, agreed)).isEqualTo(320);
    assertThat(admittedInTenSeconds(0, 100, agreed)).isBetween(500, 525);
    assertThat(admittedInTenSeconds(1, 100, agreed))
        .as("the receiver is another edge")
        .isEqualTo(1_000);
  }

  @Test
  void penalizesEdgeThatWritesRecordsTooFast() {
    IntFunction<GossipMessage> push =
        i -> new GossipMessage.Push(List.of(endpointOfTwo(TestKeys.signer(2), i + 1L).bytes()));

    assertThat(admittedInTenSeconds(0, 32, push)).isBetween(100, 130);
  }

  @Test
  void doesNotPenalizeEdgeThatOnlyForwardsRecords() {
    IntFunction<GossipMessage> ofEdgeOne =
        i -> new GossipMessage.Push(List.of(ownEndpoint(i + 1L).bytes()));

    assertThat(admittedInTenSeconds(0, 32, ofEdgeOne)).isEqualTo(320);
    assertThat(node.rejections()).containsKey(GossipRejectionReason.RATE);
  }

  /** Returns the number of datagrams from edge 2 that the receiver admits in ten seconds. */
  private int admittedInTenSeconds(
      int receiver, int perSecond, IntFunction<GossipMessage> message) {
    node = node(receiver);
    node.start(enrollment, NOW, random);
    node.on(
        new ReplicationInputEvent.ReachablePeersChanged(new TreeSet<>(Set.of(TestRecords.node(2)))),
        NOW,
        random);
    int admitted = 0;
    for (int i = 0; i < 10 * perSecond; i++) {
      var datagram =
          new ReplicationInputEvent.Datagram(
              TestRecords.address(2),
              GossipDatagram.seal(
                  TestKeys.signer(2), TestKeys.signer(receiver).key(), message.apply(i)));
      var effects = node.on(datagram, NOW.plusMillis(1_000L * i / perSecond), random);
      admitted +=
          effects.stream()
                  .anyMatch(each ->
                      each instanceof Rejected(_, _, var why)
                          && why.contains("exceeded its rate limit"))
              ? 0
              : 1;
    }
    return admitted;
  }

  private static SignedRecord endpointOfTwo(Signer writer, long sequence) {
    return writer.sign(
        TestRecords.node(2),
        TestRecords.scope(2),
        new RecordVersion(1, sequence),
        new Payload.Endpoint(List.of(MOVED), 500, 1));
  }

  private void receiveAnnouncement(SignedRecord record) {
    var message = new GossipMessage.Push(List.of(record.bytes()));
    node.on(
        new ReplicationInputEvent.AnnouncementReceived(GossipCodec.encode(message)), NOW, random);
  }

  private RecordVersion endpoint(IpAddress address) {
    node.on(new ReplicationInputEvent.UnderlayChanged(List.of(address)), NOW, random);
    return endpointVersion();
  }

  private RecordVersion endpointVersion() {
    return node.records().records(TestRecords.scope(1)).stream()
        .filter(record -> record.header().type().equals(RecordType.ENDPOINT))
        .map(SignedRecord::version)
        .findFirst()
        .orElseThrow();
  }

  private SignedRecord ownEndpoint(long sequence) {
    return TestKeys.signer(1)
        .sign(
            TestRecords.node(1),
            TestRecords.scope(1),
            new RecordVersion(1, sequence),
            new Payload.Endpoint(List.of(MOVED), 500, 1));
  }

  private void receiveRecord(int about, SignedRecord record) {
    assertThat(record.header().subject()).isEqualTo(TestRecords.node(about));
    receive(0, new GossipMessage.Push(List.of(record.bytes())));
  }

  private void receive(int from, GossipMessage message) {
    var datagram = sealed(from, message);
    node.on(new ReplicationInputEvent.Datagram(TestRecords.address(from), datagram), NOW, random);
  }

  private String rejections(IpAddress from, Bytes datagram) {
    return node.on(new ReplicationInputEvent.Datagram(from, datagram), NOW, random).stream()
        .filter(Rejected.class::isInstance)
        .toList()
        .toString();
  }

  private List<ReplicationEffect> tick(int times) {
    var effects = new ArrayList<ReplicationEffect>();
    for (int i = 0; i < times; i++) {
      effects.addAll(node.on(new ReplicationInputEvent.Tick(), NOW, random));
    }
    return effects;
  }

  private RecordReplicationStateMachine node(int number) {
    return new RecordReplicationStateMachine(
        self(number),
        new IndexedRecordSet(),
        new RecordVersion(1, 0),
        new RecordVerifier(),
        settings());
  }

  private static GossipSettings settings() {
    return GossipSettings.DEFAULT;
  }

  private static RecordReplicationStateMachine.Identity self(int number) {
    return new RecordReplicationStateMachine.Identity(
        TestRecords.node(number), TestKeys.signer(number), ROOT.key());
  }

  private SignedRecord grant(int number) {
    var key = TestKeys.signer(number).key();
    var template = TestRecords.grant(number);
    return publish(
        AUTHORITY,
        TestRecords.scope(number),
        "uid-" + number,
        TestPayloads.grant(
            template.name(),
            template.roles(),
            number == 0 ? "cloud" : "plant",
            "",
            "",
            template.fabricAddress(),
            template.podCidrs(),
            List.of(),
            number == 0 ? new TreeSet<>() : template.communities(),
            new TreeSet<>(),
            key,
            template.ikeKey()));
  }

  private SignedRecord publish(Signer signer, ReplicationScope scope, String uid, Payload payload) {
    long version = versions.merge(0, 1L, Long::sum);
    return signer.sign(
        new RecordSubjectId("beijing", uid), scope, new RecordVersion(1, version), payload);
  }
}
