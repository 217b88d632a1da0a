// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import static io.selvedge.replication.policy.PolicyRecordFixture.allowing;
import static io.selvedge.replication.policy.PolicyRecordFixture.byId;
import static io.selvedge.replication.policy.PolicyRecordFixture.intent;
import static io.selvedge.replication.policy.PolicyRecordFixture.pod;
import static io.selvedge.replication.policy.PolicyRecordFixture.policy;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.NetworkPolicy.Peer;
import io.selvedge.model.Payload;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.PodAddresses;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PolicySnapshotBucket;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.ratelimit.RecordQuota;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.TestRecords;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.policy.PolicyRecordPacker;
import io.selvedge.replication.policy.TrustedPolicies;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.replication.trust.LiveRecordListsByWriter;
import io.selvedge.testing.TestKeys;
import io.selvedge.testing.TestPayloads;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests how the replica of edge 1 reads, saves and publishes the records for policies. */
class PolicyReplicationTest {
  private static final Signer ROOT = TestKeys.signer(100);
  private static final Signer FIRST = TestKeys.signer(101);
  private static final Signer SECOND = TestKeys.signer(102);
  private static final Signer UNLISTED = TestKeys.signer(103);
  private static final RecordSubjectId SELF = TestRecords.node(1);
  private static final RecordSubjectId PEER = TestRecords.node(2);

  private final Random random = new Random(1);
  private final Map<Bytes, SignedRecord> saved = new HashMap<>();
  private final Map<Signer, Map<String, PolicySnapshotBucket>> published = new HashMap<>();
  private final List<ReplicationEffect> effects = new ArrayList<>();
  private RecordReplicationStateMachine replica = replica(new IndexedRecordSet());
  private TrustedPolicies policies = TrustedPolicies.NONE;
  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private long sequence;

  PolicyReplicationTest() {
    var bundle = new Payload.TrustBundle(List.of(FIRST.key(), SECOND.key()));
    replica.start(
        List.of(
            inFabric("trust", bundle),
            inFabric("fabric", TestRecords.settings("beijing")),
            grant(1),
            grant(2)),
        now,
        random);
  }

  @Test
  void usesSnapshotOnlyWhenCompleteInAnyOrder() {
    var records = snapshot(FIRST, "web", "a", "b", "c");
    store(records.reversed().subList(0, 3));
    assertThat(policies.snapshot()).isNull();
    assertThat(policies.updating()).isTrue();
    store(records);
    assertThat(known()).containsOnlyKeys("a", "b", "c");

    for (int round = 0; round < 8; round++) {
      var before = known();
      var next = snapshot(FIRST, "app" + round, "a", "b" + round);
      Collections.shuffle(next, random);
      for (var record : next) {
        assertThat(known()).isSameAs(before);
        store(List.of(record));
      }
      assertThat(known().values())
          .containsExactlyInAnyOrder(
              inCluster("a", "app" + round), inCluster("b" + round, "app" + round));
      assertThat(policies.updating()).isFalse();
      next.removeIf(each ->
          each.decodePayload() instanceof PolicySnapshotBucket part && part.equals(part.emptied()));
      assertThat(saved.values()).containsExactlyInAnyOrderElementsOf(next);
    }
  }

  @Test
  void makesProgressWhileBucketsLagTheIndex() {
    var names = new ArrayList<String>();
    var lagging = List.<SignedRecord>of();
    for (int round = 0; round < 20; round++) {
      names.add("p" + round);
      var next = snapshot(FIRST, "web", names.toArray(String[]::new));
      store(List.of(next.removeLast()));
      store(lagging);
      lagging = next;
    }
    assertThat(known()).hasSize(19);
    assertThat(policies.updating()).isTrue();

    store(lagging);
    assertThat(known()).hasSize(20);
    assertThat(policies.updating()).isFalse();
  }

  @Test
  void readsAndSavesOnlyChangedBucket() {
    store(snapshot(FIRST, "web", "a", "b"));
    var before = known();
    var next = snapshot(FIRST, "web", "a", "b", "c");
    next.removeIf(each ->
        saved.values().stream()
            .anyMatch(old -> Objects.equals(old.decodePayload(), each.decodePayload())));
    store(next);

    assertThat(PersistentSortedMap.changedKeysBetween(before, known())).containsExactly("c");
    assertThat(known().get("a")).isSameAs(before.get("a"));
    assertThat(effects)
        .filteredOn(ReplicationEffect.SavePolicySnapshot.class::isInstance)
        .singleElement()
        .matches(save -> ((ReplicationEffect.SavePolicySnapshot) save).added().size() == 2);
  }

  @Test
  void lastCompleteSnapshotSurvivesRebootDuringUpdate() {
    store(snapshot(FIRST, "web", "a", "b"));
    var before = known();
    var next = snapshot(FIRST, "db", "a", "b");
    store(next.subList(1, 3));

    reboot(new IndexedRecordSet(replica.records().records()));
    assertThat(known()).isEqualTo(before);
    assertThat(policies.updating()).isTrue();
    store(next);
    assertThat(known()).containsEntry("a", inCluster("a", "db"));
  }

  @Test
  void usesSnapshotBeforeSavingIt() {
    store(snapshot(FIRST, "web", "a", "b"));
    assertThat(policyEffects()).containsExactly("PoliciesUpdated", "SavePolicySnapshot");
  }

  @Test
  void replicatesOnlyTheNamespacesWithAPodAtItsSite() {
    var shop = new ReplicationScope.OfNamespace("shop");
    var records = snapshot(FIRST, List.of(allowing("a", "web"), inCluster("b", "web")));
    store(records.stream().filter(each -> !each.scope().equals(shop)).toList());
    assertThat(known()).containsOnlyKeys("b");
    assertThat(Objects.requireNonNull(policies.snapshot()).missing()).containsExactly("shop");

    store(nodePods(FIRST, 1));
    store(records);
    assertThat(known()).containsOnlyKeys("shop/a", "b");
    assertThat(Objects.requireNonNull(policies.snapshot()).missing()).isEmpty();

    reboot(new IndexedRecordSet(replica.records().records()));
    assertThat(known()).containsOnlyKeys("shop/a", "b");

    store(snapshot(FIRST, "web", "b"));
    assertThat(known()).containsOnlyKeys("b");
    assertThat(Objects.requireNonNull(policies.snapshot()).missing()).isEmpty();
  }

  @Test
  void olderSnapshotDoesNotReplaceSavedSnapshot() {
    store(snapshot(FIRST, "web"));
    var enrollment = new IndexedRecordSet(replica.records().records());
    store(snapshot(FIRST, "web", "a"));

    reboot(enrollment);
    assertThat(known()).containsOnlyKeys("a");
  }

  @Test
  void revokedAuthoritysSnapshotStaysUntilNextIsComplete() {
    store(snapshot(FIRST, "web", "a", "b"));
    store(nodePods(FIRST, 3));
    store(List.of(inFabric("key:" + FIRST.key().hex(), new Payload.Revocation(FIRST.key(), ""))));
    assertThat(replica.records().recordsOf(FIRST.key())).isEmpty();
    assertThat(policies.nodePods()).containsKey(PEER);

    var next = snapshot(SECOND, "web", "a", "c");
    store(next.subList(1, 3));
    reboot(new IndexedRecordSet(replica.records().records()));
    assertThat(known()).containsOnlyKeys("a", "b");
    store(next);
    assertThat(known()).containsOnlyKeys("a", "c");
    assertThat(saved.values()).containsExactlyInAnyOrderElementsOf(next);
  }

  @Test
  void ignoresWritersWithoutTheRight() {
    for (var writer : List.of(UNLISTED, TestKeys.signer(2))) {
      store(snapshot(writer, "web", "a"));
      store(nodePods(writer, 1));
    }
    store(
        List.of(
            sign(TestKeys.signer(2), new ReplicationScope.OfNode(SELF), SELF, addresses(1, 0))));
    assertThat(policies).isEqualTo(TrustedPolicies.NONE);

    store(List.of(snapshot(FIRST, "web", "a").getLast()));
    assertThat(policies.snapshot()).as("the buckets are from other writers").isNull();
  }

  @Test
  void joinsPolicyThatIsLargerThanARecord() {
    var peers = new ArrayList<Peer>();
    for (int i = 0; i < 4_000; i++) {
      var cidr = new Cidr(Cidr.parse("10.0.0.0/8").address(i), 32);
      peers.add(new Peer.CidrPeer(cidr, new TreeSet<>()));
    }
    var large = policy("large", Direction.EGRESS, peers, List.of());
    store(nodePods(FIRST, 1));
    store(snapshot(FIRST, List.of(large)));

    assertThat(known().values()).containsExactly(large);
  }

  @Test
  void replacesNodePodsOnlyWhenAllPartsHaveArrived() {
    store(nodePods(FIRST, 2));
    var parts = nodePods(FIRST, 250);
    assertThat(parts).hasSizeGreaterThan(1);

    store(parts.subList(0, 1));
    assertThat(peerPods()).hasSize(2);
    store(parts);
    assertThat(peerPods()).hasSize(250);
    store(nodePods(FIRST, 0));
    assertThat(peerPods()).isEmpty();
  }

  @Test
  void recordsStayOutOfViewAndAreDeletedWithTheirNode() {
    var scope = new ReplicationScope.OfNode(PEER);
    var records = snapshot(FIRST, "web", "a");
    records.addAll(nodePods(FIRST, 250));
    records.add(sign(TestKeys.signer(2), scope, PEER, addresses(1, 0)));
    store(records);
    assertThat(effects)
        .noneMatch(ReplicationEffect.ViewUpdated.class::isInstance)
        .anyMatch(ReplicationEffect.PoliciesUpdated.class::isInstance);
    assertThat(records).noneMatch(record -> record.scope().spansClusters());

    var grant = LiveRecordListsByWriter.hash(RecordType.NODE_GRANT, PEER);
    store(List.of(sign(ROOT, scope, PEER, roster(1, Set.of(grant)))));
    assertThat(replica.view().stored(scope)).noneMatch(each -> each.header().type().isPolicy());
    assertThat(peerPods()).hasSize(250);
    assertThat(policies.podAddresses()).containsOnlyKeys(PEER);

    store(List.of(sign(ROOT, scope, PEER, roster(2, Set.of()))));
    assertThat(policies.nodePods()).isEmpty();
    assertThat(policies.podAddresses()).isEmpty();
    assertThat(replica.records().records(scope)).noneMatch(each -> each.header().type().isPolicy());
  }

  @Test
  void splitsAddressesAndRewritesOnePartForOnePod() {
    on(new ReplicationInputEvent.LocalRecordChanged(addresses(250, 0)));
    assertThat(written()).isGreaterThan(1);
    assertThat(ownAddresses()).containsExactlyInAnyOrderElementsOf(addresses(250, 0).entries());

    reboot(new IndexedRecordSet(replica.records().records()));
    assertThat(ownAddresses()).hasSize(250);
    on(new ReplicationInputEvent.LocalRecordChanged(addresses(250, 1)));
    assertThat(written()).isEqualTo(1);
    on(new ReplicationInputEvent.LocalRecordChanged(addresses(0, 0)));
    assertThat(ownAddresses()).isEmpty();
  }

  @Test
  void signsNothingForUnchangedAddressesAfterReboot() {
    on(new ReplicationInputEvent.LocalRecordChanged(addresses(250, 0)));
    reboot(new IndexedRecordSet(replica.records().records()));
    on(new ReplicationInputEvent.LocalRecordChanged(addresses(250, 0)));

    assertThat(written()).isZero();
  }

  @Test
  void withdrawnAddressesAreAbsentUntilNodeReportsAgain() {
    on(new ReplicationInputEvent.LocalRecordChanged(addresses(250, 0)));
    on(new ReplicationInputEvent.LocalRecordChanged(PodAddresses.WITHDRAWN));
    assertThat(policies.podAddresses()).doesNotContainKey(SELF);

    reboot(new IndexedRecordSet(replica.records().records()));
    assertThat(policies.podAddresses()).doesNotContainKey(SELF);
    on(new ReplicationInputEvent.LocalRecordChanged(addresses(0, 0)));
    assertThat(ownAddresses()).isEmpty();
  }

  @Test
  void combinesAddressChangesWithinHalfOfTheNodesRate() {
    long records = 0;
    for (int change = 1; change <= 200; change++) {
      now = now.plusMillis(50);
      on(new ReplicationInputEvent.LocalRecordChanged(addresses(3, change)));
      records += written();
    }
    var quota = RecordQuota.NODE.rate();
    assertThat(2 * records).isLessThanOrEqualTo((quota.burst() + 10L * quota.tokens()) / 2);

    now = now.plusSeconds(1);
    on(new ReplicationInputEvent.Tick());
    assertThat(ownAddresses()).containsExactlyInAnyOrderElementsOf(addresses(3, 200).entries());
  }

  @Test
  void publishesEachAddressWithinOneSecondWhileManyPodsRestart() {
    var entries = new ArrayList<>(addresses(100, 0).entries());
    on(new ReplicationInputEvent.LocalRecordChanged(new PodAddresses(entries)));
    var random = new Random(1);
    var waitingSince = new HashMap<PodAddresses.Entry, Integer>();
    int restarted = 0;
    for (int millis = 0; restarted < 100 || !waitingSince.isEmpty(); millis += 100) {
      now = now.plusMillis(100);
      if (millis % 500 == 0) {
        on(new ReplicationInputEvent.Tick());
      }
      if (restarted < 100 && random.nextInt(8) == 0) {
        var old = entries.get(restarted);
        var moved =
            new PodAddresses.Entry(old.pod(), old.uid(), pod(300 + restarted, "").addresses());
        entries.set(restarted++, moved);
        waitingSince.put(moved, millis);
        on(new ReplicationInputEvent.LocalRecordChanged(new PodAddresses(entries)));
      }
      ownAddresses().forEach(waitingSince::remove);
      for (int since : waitingSince.values()) {
        assertThat(millis - since).isLessThan(1_000);
      }
    }
  }

  @Test
  void skipsAndReportsAddressesThatCannotBeEncoded() {
    var entries = new ArrayList<>(addresses(1, 0).entries());
    entries.add(new PodAddresses.Entry("x".repeat(400), "", List.of()));
    on(new ReplicationInputEvent.LocalRecordChanged(new PodAddresses(entries)));

    assertThat(ownAddresses()).isEqualTo(addresses(1, 0).entries());
    assertThat(effects).anyMatch(ReplicationEffect.Rejected.class::isInstance);
  }

  /** Returns the addresses of some pods, of which the first has restarted a number of times. */
  private static PodAddresses addresses(int count, int restarts) {
    return new PodAddresses(
        IntStream.range(0, count)
            .mapToObj(i ->
                new PodAddresses.Entry(
                    pod(i, "").id(),
                    pod(i, "").uid(),
                    pod(i == 0 ? 300 + restarts : i, "").addresses()))
            .toList());
  }

  private static NetworkPolicy inCluster(String name, String app) {
    var like = allowing(name, app);
    return new NetworkPolicy(NetworkPolicy.Tier.ADMIN, "", name, 0, like.subject(), like.rules());
  }

  private static Payload roster(long publication, Set<Bytes> live) {
    return new Payload.Roster(publication, 0, 1, new TreeSet<>(live));
  }

  private List<String> policyEffects() {
    return effects.stream()
        .map(effect -> effect.getClass().getSimpleName())
        .filter(name -> name.contains("Polic"))
        .toList();
  }

  private long written() {
    return effects.stream()
        .flatMap(each ->
            each instanceof ReplicationEffect.Store(var records)
                ? records.stream()
                : Stream.empty())
        .count();
  }

  private Map<String, NetworkPolicy> known() {
    return Objects.requireNonNull(policies.snapshot()).policies();
  }

  private Map<String, PodIdentity> peerPods() {
    return Objects.requireNonNull(policies.nodePods().get(PEER)).pods();
  }

  private List<PodAddresses.Entry> ownAddresses() {
    return Objects.requireNonNull(policies.podAddresses().get(SELF)).entries();
  }

  private List<SignedRecord> snapshot(Signer writer, String app, String... names) {
    return snapshot(writer, Stream.of(names).map(name -> inCluster(name, app)).toList());
  }

  /** Returns the buckets of a snapshot, followed by its index. */
  private List<SignedRecord> snapshot(Signer writer, List<NetworkPolicy> all) {
    var packed = new PolicyRecordPacker().pack(intent(all, List.of()), Set.of());
    var records = new ArrayList<SignedRecord>();
    for (var bucket : packed.buckets().values()) {
      records.add(sign(writer, bucket.scope(), bucket.subject("beijing"), bucket));
    }
    var before = published.computeIfAbsent(writer, _ -> new HashMap<>());
    before.values().stream()
        .filter(old -> !packed.buckets().containsKey(old.name()))
        .forEach(
            old -> records.add(sign(writer, old.scope(), old.subject("beijing"), old.emptied())));
    before.clear();
    before.putAll(packed.buckets());
    for (var index : packed.indexes().reversed().values()) {
      records.add(sign(writer, index.scope(), index.subject("beijing"), index));
    }
    return records;
  }

  private List<SignedRecord> nodePods(Signer writer, int count) {
    var pods = byId(IntStream.range(0, count).mapToObj(i -> pod(i, "web")).toList());
    return PolicyRecordPacker.nodePods(pods, _ -> {}).stream()
        .map(part -> sign(writer, new ReplicationScope.OfNode(PEER), part.subject(PEER), part))
        .toList();
  }

  private SignedRecord grant(int number) {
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
            List.of(),
            new TreeSet<>(),
            new TreeSet<>(),
            TestKeys.signer(number).key(),
            template.ikeKey());
    var version = new RecordVersion(1, ++sequence);
    var node = TestRecords.node(number);
    return ROOT.sign(
        new RecordHeader(
            grant.type(), node, ROOT.key(), new ReplicationScope.OfNode(node), version, 1),
        grant);
  }

  private SignedRecord inFabric(String uid, Payload payload) {
    return sign(ROOT, new ReplicationScope.Fabric(), new RecordSubjectId("beijing", uid), payload);
  }

  private SignedRecord sign(
      Signer writer, ReplicationScope scope, RecordSubjectId subject, Payload payload) {
    return writer.sign(subject, scope, new RecordVersion(1, ++sequence), payload);
  }

  private void store(List<SignedRecord> records) {
    on(new ReplicationInputEvent.RecordsPublished(records));
  }

  private void on(ReplicationInputEvent input) {
    effects.clear();
    effects.addAll(replica.on(input, now, random));
    for (var effect : effects) {
      if (effect instanceof ReplicationEffect.PoliciesUpdated(var updated)) {
        policies = updated;
      } else if (effect instanceof ReplicationEffect.SavePolicySnapshot(var added, var removed)) {
        added.forEach(record -> saved.put(record.hash(), record));
        removed.forEach(saved::remove);
      }
    }
  }

  private void reboot(IndexedRecordSet stored) {
    policies = TrustedPolicies.NONE;
    replica = replica(stored);
    replica.restorePolicySnapshot(List.copyOf(saved.values()));
    replica.start(List.of(), now, random);
    on(new ReplicationInputEvent.Tick());
  }

  private static RecordReplicationStateMachine replica(IndexedRecordSet stored) {
    return new RecordReplicationStateMachine(
        new RecordReplicationStateMachine.Identity(SELF, TestKeys.signer(1), ROOT.key()),
        stored,
        new RecordVersion(1, 0),
        new RecordVerifier(),
        GossipSettings.DEFAULT);
  }
}
