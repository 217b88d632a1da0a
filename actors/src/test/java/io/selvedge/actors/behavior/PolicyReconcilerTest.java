// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.actors.authority.EntityFactory;
import io.selvedge.actors.authority.FabricFixture;
import io.selvedge.actors.authority.InMemoryAuthority;
import io.selvedge.actors.authority.InMemoryAuthority.JournaledEvent;
import io.selvedge.actors.authority.RebuiltJournal;
import io.selvedge.actors.behavior.EntityMessage.CommandReply;
import io.selvedge.actors.behavior.IntentReconciler.DesiredState;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.EntityQueryResult;
import io.selvedge.actors.entity.PolicyEntityIds;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.actors.policy.PolicyCommand;
import io.selvedge.actors.policy.PolicyEntityEvent.PolicyAdded;
import io.selvedge.actors.policy.PolicyEntityEvent.PolicyChanged;
import io.selvedge.actors.policy.PolicyEntityEvent.PolicyDeleted;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LabelSelector;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NodePods;
import io.selvedge.model.NodeRole;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PodSelector;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.PolicySnapshotBucket;
import io.selvedge.model.PolicySnapshotIndex;
import io.selvedge.model.RecordType;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.replication.policy.PolicyRecordPacker;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.SignedRecordFilters;
import io.selvedge.wire.PolicyRecordCodec;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PolicyReconcilerTest {
  private static final RecordSigner SIGNER = FabricFixture.signer();
  private static final FabricFixture FABRIC = FabricFixture.of(0, 1, 3);
  private static final String CLOUD = FabricFixture.name(0);
  private static final String EDGE = FabricFixture.name(1);

  private final InMemoryAuthority authority =
      new InMemoryAuthority("beijing", SIGNER, new Random(1));
  private final EntityClient entities = new InMemoryEntityClient(authority);
  private final IntentReconciler reconciler = reconciler(entities);
  private Instant now = Instant.parse("2027-01-01T00:00:00Z");

  /** Every record that was signed, including those that a restored journal lacks. */
  private final List<SignedRecord> signed = new ArrayList<>();

  @Test
  void publishesBucketsThenTheIndexThenThePodsOfEveryNode() throws Exception {
    var records = apply(intent(1, "a", EDGE, "web"));

    assertThat(records.stream().map(record -> record.slot().type()))
        .containsExactly(
            RecordType.POLICY_BUCKET,
            RecordType.POLICY_BUCKET,
            RecordType.POLICY_INDEX,
            RecordType.POLICY_INDEX,
            RecordType.NODE_PODS,
            RecordType.NODE_PODS,
            RecordType.NODE_PODS);
    assertThat(completeIndex().publishedAt()).isEqualTo(now.getEpochSecond());
    assertThat(SignedRecordFilters.payloads(records, NodePods.class))
        .extracting(pods -> pods.pods().size())
        .containsExactlyInAnyOrder(0, 0, 1);
  }

  @Test
  void replacedKeySignsPoliciesAgain() throws Exception {
    var before = apply(intent(3, "a", EDGE, "web"));
    var key = RecordKeyPair.generate(new SecureRandom());
    var successor =
        new InMemoryAuthority(
            "beijing", new RecordSigner(key.privateKey(), key.recordKey()), new Random(1));
    successor.restore(authority.history());
    var next = reconciler(new InMemoryEntityClient(successor));

    next.adoptKey();
    var desired = desired(FABRIC, intent(3, "a", EDGE, "web"));
    next.reconcile(desired);
    next.reconcilePolicies(desired, false, now);

    assertThat(next.publishedPolicies())
        .hasSameSizeAs(before)
        .allMatch(record -> record.writer().equals(key.recordKey()));
  }

  @Test
  void signsOnlyWhatChanged() throws Exception {
    apply(intent(50, "a", EDGE, "web"));
    now = now.plusSeconds(600);

    assertThat(apply(reconciler(entities), FABRIC, intent(50, "a", EDGE, "web"))).isEmpty();
    assertThat(apply(intent(50, "a", EDGE, "db"))).hasSize(1);
    assertThat(apply(intent(51, "a", EDGE, "db"))).hasSize(2);
    assertThat(apply(PolicyIntent.UNKNOWN)).isEmpty();
  }

  @Test
  void limitsSnapshotsUnderPodChurnWithoutDelayingPoliciesOrNodePods() throws Exception {
    assertThat(
            Objects.requireNonNull(desired(FABRIC, PolicyIntent.EMPTY).intent().nodes().get(CLOUD))
                .roles())
        .doesNotContain(NodeRole.EDGE);
    apply(intent(1, "a", CLOUD, "web"));
    var records = new ArrayList<SignedRecord>();
    for (int i = 0; i < 100; i++) {
      now = now.plusMillis(100);
      records.addAll(apply(intent(1, "a", CLOUD, "web" + i)));
    }

    assertThat(SignedRecordFilters.payloads(records, PolicySnapshotIndex.class))
        .hasSizeBetween(5, 10);
    assertThat(SignedRecordFilters.payloads(records, NodePods.class)).hasSize(100);
    assertThat(
            SignedRecordFilters.payloads(
                apply(intent(2, "a", CLOUD, "x")), PolicySnapshotIndex.class))
        .filteredOn(index -> index.namespace().equals("shop"))
        .hasSize(1);
    var last = desired(FABRIC, intent(2, "a", CLOUD, "last"));
    var deferred = reconciler.reconcilePolicies(last, false, now).retryAfter();
    assertThat(deferred).isBetween(Duration.ofMillis(1), Duration.ofSeconds(2));
    now = now.plus(deferred);
    assertThat(
            SignedRecordFilters.payloads(
                apply(last.intent().policies()), PolicySnapshotIndex.class))
        .hasSize(1);
  }

  @Test
  void defersPodsWhileTheirPoliciesAreDeferred() throws Exception {
    for (int i = 0; i < 20; i++) {
      apply(intent(1, "v" + i, EDGE, "web"));
    }
    var next = intent(1, "next", EDGE, "db");

    assertThat(apply(next)).isEmpty();
    assertThat(reconciler.reconcilePolicies(desired(FABRIC, next), false, now).delivered())
        .isFalse();
    now = now.plusSeconds(1);
    assertThat(apply(next)).hasSize(3);
  }

  @Test
  void concurrentSendersNeverMixTheirSnapshots() throws Exception {
    var other = reconciler(entities);
    var interruptions = new ArrayList<>(List.of(2, 4, 6));
    var interrupted =
        new EntityClient() {
          private int commands;

          @Override
          public CompletionStage<CommandReply> send(CommandEnvelope envelope) {
            if (envelope.command() instanceof PolicyCommand
                && interruptions.remove(Integer.valueOf(++commands))) {
              try {
                apply(other, FABRIC, intent(300, "b" + commands, EDGE, "web"));
              } catch (Exception failure) {
                throw new AssertionError(failure);
              }
            }
            var outcome = entities.send(envelope);
            if (commands >= 2) {
              completeSnapshot();
            }
            return outcome;
          }

          @Override
          public <R extends EntityQueryResult> CompletionStage<R> ask(
              EntityId entity, EntityQuery<R> query) {
            return entities.ask(entity, query);
          }
        };

    apply(reconciler(interrupted), FABRIC, intent(300, "a", EDGE, "web"));

    assertThat(interruptions).isEmpty();
    assertThat(apply(intent(300, "a", EDGE, "web"))).isEmpty();
  }

  @Test
  void repairsTheSnapshotOfALaggingSenderWithinAMinute() throws Exception {
    apply(intent(2, "a", EDGE, "web"));
    var expected = completeSnapshot();
    apply(reconciler(entities), FABRIC, intent(1, "old", EDGE, "old"));
    now = now.plusSeconds(60);

    apply(intent(2, "a", EDGE, "web"));

    assertThat(completeSnapshot()).isEqualTo(expected);
  }

  @Test
  void aRestartedSenderDoesNotRestoreAPolicyWhoseDeletionAnotherSenderObserved() throws Exception {
    apply(intent(3, "a", EDGE, "web"));
    apply(intent(2, "a", EDGE, "web"));

    assertThat(publishUnconfirmed(reconciler(entities), 3, "NetworkPolicy shop/p2"))
        .containsOnlyKeys("shop/p0", "shop/p1");
  }

  @Test
  void aRestartedSenderRetainsPoliciesThatItMissedButAppliesObservedDeletions() throws Exception {
    apply(intent(3, "a", EDGE, "web"));
    var restarted = reconciler(entities);

    assertThat(publishUnconfirmed(restarted, 2, "Fabric", "NetworkPolicy shop/p0"))
        .containsOnlyKeys("shop/p0", "shop/p1", "shop/p2");
    assertThat(publishUnconfirmed(restarted, 1, "Fabric", "NetworkPolicy shop/p0"))
        .containsOnlyKeys("shop/p0", "shop/p2");
    assertThat(publishUnconfirmed(restarted, 1)).containsOnlyKeys("shop/p0");
  }

  @Test
  void publishesUnconfirmedPoliciesIfTheJournalHasNoSnapshot() throws Exception {
    assertThat(publishUnconfirmed(reconciler, 1, "NetworkPolicy shop/p0"))
        .containsOnlyKeys("shop/p0");
  }

  @Test
  void publishesPodsOfUndeclaredNodesOnlyFromAManifestDirectory() throws Exception {
    var directory = intent(1, "a", "undeclared", "web");
    apply(
        new PolicyIntent(
            true, true, directory.policies(), new TreeMap<>(), directory.podsByNode(), false));
    assertThat(completeSnapshot()).hasSize(1);

    apply(directory);

    assertThat(completeSnapshot()).contains("shop/web").hasSize(2);
  }

  /** Reconciles a number of policies while changes are unconfirmed, and returns the result. */
  private Map<String, NetworkPolicy> publishUnconfirmed(
      IntentReconciler sender, int count, String... unconfirmed) throws Exception {
    var desired = desired(FABRIC, intent(count, "a", EDGE, "web"));
    sender.reconcile(desired);
    sender.reconcilePolicies(desired, false, Set.of(unconfirmed), now);
    return Objects.requireNonNull(PolicyRecordPacker.unpackPolicies(sender.publishedPolicies()));
  }

  @Test
  void anOutdatedSenderOnlyAddsThePodsOfNewNodes() throws Exception {
    apply(reconciler, FabricFixture.of(0, 1), intent(2, "a", EDGE, "web"));
    var outdated = reconciler(entities);
    var desired = desired(FABRIC, intent(1, "old", EDGE, "old"));
    outdated.reconcile(desired);
    int before = authority.eventCount();

    outdated.reconcilePolicies(desired, true, now);

    assertThat(authority.eventCount()).isEqualTo(before + 1);
  }

  @Test
  void emptiesTheRecordsOfARemovedNodeAndOfDisabledPolicies() throws Exception {
    var intent = intent(3, "a", EDGE, "web");
    apply(intent);

    assertThat(
            SignedRecordFilters.payloads(
                apply(reconciler, FabricFixture.of(0, 3), intent), NodePods.class))
        .extracting(NodePods::parts)
        .containsExactly(0);
    apply(reconciler, FabricFixture.of(0, 3), PolicyIntent.DISABLED);
    assertThat(completeIndex().enabled()).isFalse();
    assertThat(reconciler.publishedPolicies()).hasSize(1);
    assertThat(
            SignedRecordFilters.payloads(
                SignedRecordFilters.newest(signed), PolicySnapshotBucket.class))
        .allMatch(bucket -> bucket.data().size() == 0);
    int before = authority.eventCount();
    reconciler.recoverRecords(signed);
    assertThat(authority.eventCount()).as("withdrawn records are not lost").isEqualTo(before);
  }

  @Test
  void signsThePodsOfAReturnedNodeAgainAfterItsGrantHasSpread() throws Exception {
    apply(PolicyIntent.EMPTY);
    apply(reconciler, FabricFixture.of(0, 3), PolicyIntent.EMPTY);
    var returned = FABRIC.key(1, 1);

    assertThat(apply(reconciler, returned, PolicyIntent.EMPTY)).hasSize(1);
    now = now.plusSeconds(60);
    assertThat(apply(reconciler, returned, PolicyIntent.EMPTY)).hasSize(1);
    now = now.plusSeconds(60);
    assertThat(apply(reconciler, returned, PolicyIntent.EMPTY)).isEmpty();
  }

  @Test
  void supersedesLostRecordsAfterARestoreOrRebuild() throws Exception {
    apply(intent(3, "a", EDGE, "web"));
    var backup = authority.history();
    apply(intent(5, "b", EDGE, "db"));
    for (boolean rebuild : List.of(false, true)) {
      var stored = SignedRecordFilters.newest(signed);
      authority.restore(
          rebuild
              ? RebuiltJournal.of("beijing", SIGNER.key(), SIGNER.key(), stored).history()
              : backup);
      var restarted = reconciler(entities);
      restarted.recoverRecords(stored);
      apply(restarted, FABRIC, intent(2, "c", EDGE, "cache"));

      assertThat(completeSnapshot()).hasSize(2);
      assertThat(SignedRecordFilters.newest(signed)).containsAll(restarted.publishedPolicies());
      assertThat(stored).doesNotContainAnyElementsOf(restarted.publishedPolicies());
      assertThat(authority.directory().orElseThrow().resources()).isEmpty();
    }
  }

  @Test
  void auditsPoliciesAndTheSwitchButNoPods() throws Exception {
    apply(intent(1, "a", EDGE, "web"));
    apply(intent(1, "a", CLOUD, "db"));
    apply(intent(1, "b", CLOUD, "db"));
    apply(PolicyIntent.DISABLED);
    apply(PolicyIntent.EMPTY);

    assertThat(authority.journals().get(PolicyEntityIds.HISTORY))
        .map(event ->
            switch (event) {
              case PolicyAdded added -> "+" + added.title();
              case PolicyChanged changed -> "~" + changed.title();
              case PolicyDeleted deleted -> "-" + deleted.title();
              default -> event.toString();
            })
        .containsExactly(
            "+NetworkPolicy shop/p0",
            "+enforcement",
            "~NetworkPolicy shop/p0",
            "-enforcement",
            "-NetworkPolicy shop/p0",
            "+enforcement");
  }

  @Test
  void changesNoOtherEntity() throws Exception {
    apply(PolicyIntent.DISABLED);
    int before = authority.eventCount();

    apply(intent(3, "a", EDGE, "web"));

    assertThat(authority.since(before))
        .isNotEmpty()
        .extracting(JournaledEvent::entity)
        .allMatch(entity -> entity.kind() == EntityKind.POLICY);
  }

  @Test
  void journalStaysBoundedAndRecoversFromItsSnapshots(@TempDir Path directory) throws Exception {
    var settings = TestJournals.file(directory.resolve("journal"));
    var factory = new EntityFactory("beijing", SIGNER);
    var desired = desired(FABRIC, PolicyIntent.EMPTY);
    List<SignedRecord> before;
    try (var journal = JournalDatabase.open(settings, TestJournals.singleNode("cloud"));
        var local = new LocalEntityClient(journal, factory)) {
      var first = reconciler(local);
      first.reconcile(desired);
      for (int i = 0; i < 8; i++) {
        desired = desired(FABRIC, intent(150, "v" + i, EDGE, "web" + i));
        assertThat(first.reconcilePolicies(desired, false, now).delivered()).isTrue();
      }
      before = first.publishedPolicies();
      var events = "FROM event_journal WHERE persistence_id = 'Policy|snapshot'";
      assertThat(ReconcilerFixtures.count(journal, "SELECT max(sequence_number) " + events))
          .isGreaterThan(800);
      var snapshots = "FROM snapshot WHERE persistence_id = 'Policy|snapshot'";
      await()
          .atMost(Duration.ofSeconds(20))
          .untilAsserted(() -> {
            assertThat(ReconcilerFixtures.count(journal, "SELECT count(*) " + events))
                .isLessThan(500);
            assertThat(ReconcilerFixtures.count(journal, "SELECT count(*) " + snapshots))
                .isLessThanOrEqualTo(4);
          });
    }
    try (var journal = JournalDatabase.open(settings, TestJournals.singleNode("cloud"));
        var local = new LocalEntityClient(journal, factory)) {
      var second = reconciler(local);
      second.reconcilePolicies(desired, false, now.plusSeconds(5));
      assertThat(second.publishedPolicies()).isEqualTo(before);
    }
  }

  private PolicySnapshotIndex completeIndex() {
    completeSnapshot();
    return SignedRecordFilters.payloads(newest(), PolicySnapshotIndex.class).stream()
        .filter(index -> index.namespace().isEmpty())
        .findFirst()
        .orElseThrow();
  }

  private List<SignedRecord> newest() {
    var all = new ArrayList<>(signed);
    all.addAll(signedSince(0));
    return SignedRecordFilters.newest(all);
  }

  /** Returns the objects of the newest snapshots, after checking that they are complete. */
  private Set<String> completeSnapshot() {
    var buckets = SignedRecordFilters.payloads(newest(), PolicySnapshotBucket.class);
    for (var index : SignedRecordFilters.payloads(newest(), PolicySnapshotIndex.class)) {
      var own = buckets.stream().filter(each -> each.namespace().equals(index.namespace()));
      assertThat(PolicySnapshotIndex.digestOf(own.map(PolicySnapshotBucket::digest)))
          .isEqualTo(index.digest());
    }
    var data = new HashMap<String, Bytes>();
    buckets.stream()
        .sorted(Comparator.comparingInt(PolicySnapshotBucket::part))
        .forEach(each ->
            data.merge(
                each.namespace() + each.bucket(),
                each.data(),
                (a, b) -> Bytes.concat(List.of(a, b))));
    var ids = new TreeSet<String>();
    for (var each : data.values()) {
      var content = Assertions.assertDoesNotThrow(() -> PolicyRecordCodec.decode(each.toArray()));
      ids.addAll(content.policies().keySet());
      ids.addAll(content.pods().keySet());
    }
    return ids;
  }

  private List<SignedRecord> apply(PolicyIntent intent) throws Exception {
    return apply(reconciler, FABRIC, intent);
  }

  /** Reconciles an intent and returns the policy records that were signed for it. */
  private List<SignedRecord> apply(
      IntentReconciler sender, FabricFixture fabric, PolicyIntent intent) throws Exception {
    var desired = desired(fabric, intent);
    sender.reconcile(desired);
    int before = authority.eventCount();
    assertThat(sender.reconcilePolicies(desired, false, now).problems()).isEmpty();
    signed.addAll(signedSince(0));
    return signedSince(before);
  }

  private List<SignedRecord> signedSince(int event) {
    return authority.since(event).stream()
        .flatMap(each -> authority.published(each).stream())
        .toList();
  }

  private static IntentReconciler reconciler(EntityClient client) {
    return new IntentReconciler(client, "beijing", new Random(1));
  }

  private static DesiredState desired(FabricFixture fabric, PolicyIntent intent) {
    var base = ReconcilerFixtures.desiredState(fabric);
    return new DesiredState(base.intent().withPolicies(intent), base.keys(), base.localRoutes());
  }

  /** Returns policies that select the pods with a label and accept all pods, and one pod. */
  private static PolicyIntent intent(int count, String label, String node, String pod) {
    var all = new PodSelector(LabelSelector.ALL, LabelSelector.ALL);
    var rule =
        new NetworkPolicy.Rule(
            "",
            NetworkPolicy.Action.ACCEPT,
            List.of(new NetworkPolicy.Peer.PodSelectorPeer(all)),
            List.of());
    var policies = new TreeMap<String, NetworkPolicy>();
    for (int i = 0; i < count; i++) {
      policies.put(
          "shop/p" + i,
          new NetworkPolicy(
              NetworkPolicy.Tier.NAMESPACE,
              "shop",
              "p" + i,
              0,
              PodSelector.inNamespace("shop", LabelSelector.of(Map.of("app", label))),
              new TreeMap<>(Map.of(NetworkPolicy.Direction.INGRESS, List.of(rule)))));
    }
    var identity =
        new PodIdentity(
            "shop", pod, "", new TreeMap<>(), List.of(), List.of(IpAddress.parse("10.244.0.7")));
    var pods = new TreeMap<String, SortedMap<String, PodIdentity>>();
    pods.put(node, new TreeMap<>(Map.of(identity.id(), identity)));
    return new PolicyIntent(true, false, policies, new TreeMap<>(), pods, false);
  }
}
