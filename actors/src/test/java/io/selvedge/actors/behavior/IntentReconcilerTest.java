// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.sun.management.ThreadMXBean;
import io.selvedge.actors.authority.FabricFixture;
import io.selvedge.actors.authority.InMemoryAuthority;
import io.selvedge.actors.behavior.EntityMessage.CommandReply;
import io.selvedge.actors.command.FabricCommand;
import io.selvedge.actors.command.RemovalReason;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.EntityQueryResult;
import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.fabric.FabricInventorySnapshot;
import io.selvedge.actors.node.NodeEntity;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.actors.resource.ResourceEvent;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.Digests;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordType;
import io.selvedge.model.ServiceSpec;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.replication.record.RecordSigner;
import java.lang.management.ManagementFactory;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks that an entity that has acknowledged its desired state is only sent changes, unless
 * another reconciler has sent commands in the meantime.
 */
class IntentReconcilerTest {
  private static final String EDGE_PART = "#@" + Digests.shortHex("node1");
  private static final FabricFixture FABRIC = FabricFixture.of(0, 1, 2, 3).community("red", 1, 2);

  private final InMemoryAuthority authority =
      new InMemoryAuthority("beijing", EntityClientContract.SIGNER, new Random(1));
  private final RecordingClient entities = new RecordingClient(new InMemoryEntityClient(authority));
  private final IntentReconciler reconciler =
      new IntentReconciler(entities, "beijing", new Random(2));

  @Test
  void sendsUnchangedIntentOnlyToFabricEntity() throws Exception {
    reconciler.reconcile(ReconcilerFixtures.desiredState(FABRIC));
    entities.recipients.clear();

    reconciler.reconcile(ReconcilerFixtures.desiredState(FABRIC));

    assertThat(entities.recipients).extracting(EntityId::kind).containsOnly(EntityKind.FABRIC);
  }

  @Test
  void replacedKeySignsAllRecordsAndRevocationsAgainOnce() throws Exception {
    reconciler.reconcile(ReconcilerFixtures.desiredState(FabricFixture.of(0, 1, 2, 3, 9)));
    var desired = withServices("till-a");
    reconciler.reconcile(desired);
    var before = reconciler.published();
    assertThat(ReconcilerFixtures.payloads(before, Payload.Revocation.class)).hasSize(1);
    var key = RecordKeyPair.generate(new SecureRandom());
    var successor =
        new InMemoryAuthority(
            "beijing", new RecordSigner(key.privateKey(), key.recordKey()), new Random(1));
    successor.restore(authority.history());
    var next = new IntentReconciler(new InMemoryEntityClient(successor), "beijing", new Random(2));

    next.adoptKey();
    next.reconcile(desired);

    var after = next.published();
    var old = after.stream().filter(record -> !record.writer().equals(key.recordKey())).toList();
    assertThat(old)
        .as("only the deleted grant of the removed node keeps its signature")
        .extracting(record -> record.type() + " " + record.subject())
        .containsExactly(RecordType.NODE_GRANT + " beijing/uid-9");
    assertThat(after).hasSameSizeAs(before);
    int events = successor.eventCount();
    next.adoptKey();
    next.reconcile(desired);
    assertThat(successor.eventCount()).isEqualTo(events);
  }

  @Test
  void sendsChangeOnlyToAffectedEntity() throws Exception {
    reconciler.reconcile(ReconcilerFixtures.desiredState(FABRIC));
    entities.recipients.clear();

    reconciler.reconcile(ReconcilerFixtures.desiredState(FABRIC.key(3, 1)));

    assertThat(entities.recipients)
        .filteredOn(entity -> entity.kind() != EntityKind.FABRIC)
        .containsExactly(new EntityId(EntityKind.NODE, "beijing/uid-3"));
  }

  @Test
  void onlyNewEdgesWaitBeyondCapacity() throws Exception {
    reconciler.reconcile(ReconcilerFixtures.desiredState(FabricFixture.of(8, 9)));
    var grown = ReconcilerFixtures.desiredState(FabricFixture.of(0, 1, 2, 8, 9)).intent();

    assertThat(reconciler.edgesBeyond(5, grown)).isEmpty();
    assertThat(reconciler.edgesBeyond(4, grown)).containsExactly("node2");
    assertThat(reconciler.edgesBeyond(1, grown)).containsExactlyInAnyOrder("node1", "node2");
  }

  @Test
  void splitsLargeCommunityAndSignsOnlyThePartThatChanges() throws Exception {
    var all = IntStream.range(1, 251).boxed().toArray(Integer[]::new);
    reconciler.reconcile(
        ReconcilerFixtures.desiredState(FabricFixture.of(all).community("big", all)));
    var before = ReconcilerFixtures.payloads(reconciler.published(), Community.class);
    assertThat(before).map(part -> part.members().size()).containsExactlyInAnyOrder(100, 100, 50);

    var fewer = Arrays.copyOfRange(all, 1, all.length);
    reconciler.reconcile(
        ReconcilerFixtures.desiredState(FabricFixture.of(all).community("big", fewer)));

    var after = ReconcilerFixtures.payloads(reconciler.published(), Community.class);
    assertThat(after).flatMap(Community::members).hasSize(249).doesNotHaveDuplicates();
    assertThat(after).filteredOn(before::contains).hasSize(2);
  }

  @Test
  void sendsNewPodOnlyToItsService() throws Exception {
    reconciler.reconcile(withServices("till-a"));
    entities.recipients.clear();
    int before = authority.eventCount();

    reconciler.reconcile(withServices("till-b"));

    assertThat(entities.recipients)
        .filteredOn(entity -> entity.kind() != EntityKind.FABRIC)
        .containsExactly(new EntityId(EntityKind.SERVICE, "shop/till" + EDGE_PART));
    assertThat(authority.since(before).stream().map(each -> each.event()))
        .isNotEmpty()
        .allMatch(ResourceEvent.class::isInstance);
  }

  @Test
  void updatesUnchangedServiceWhenNodeOfItsPodsIsAdded() throws Exception {
    var desired = withServices("till-a");
    var few = ReconcilerFixtures.desiredState(FabricFixture.of(0)).intent();
    reconciler.reconcile(
        new IntentReconciler.DesiredState(
            new Intent(
                few.fabric(),
                few.nodes(),
                few.communities(),
                desired.intent().services(),
                ClusterSetIntent.NONE,
                PolicyIntent.EMPTY),
            desired.keys(),
            desired.localRoutes()));

    reconciler.reconcile(desired);

    assertThat(ReconcilerFixtures.payloads(reconciler.published(), ServiceSpec.class))
        .flatExtracting(ServiceSpec::pods)
        .hasSize(2)
        .allMatch(pod -> pod.node() != null);
  }

  /**
   * A stale command can arrive when a host that was removed from the cluster delivers its queued
   * messages.
   */
  @Test
  void correctsStaleCommandOnResend() throws Exception {
    reconciler.reconcile(withServices("till-a"));
    var stale = entities.last(EntityKind.SERVICE);
    reconciler.reconcile(withServices("till-b"));
    entities.send(stale);

    reconciler.forceResend();
    reconciler.reconcile(withServices("till-b"));

    assertThat(ReconcilerFixtures.payloads(reconciler.published(), ServiceSpec.class))
        .filteredOn(service -> service.name().equals("till"))
        .flatExtracting(ServiceSpec::pods)
        .extracting(ServiceSpec.Pod::name)
        .containsExactly("till-b");
  }

  @Test
  void createsAndDeletesServiceWithoutReadingTheDirectory() throws Exception {
    reconciler.reconcile(withServices("till-a"));
    entities.directoryEntries = 0;

    reconciler.reconcile(withServices("till-a", List.of("desk", "new", "till")));
    reconciler.reconcile(withServices("till-b", List.of("new", "till")));

    assertThat(entities.directoryEntries).isZero();
    assertThat(servicesWithPods()).containsExactly("new", "till");
  }

  @Test
  void removesServiceThatAnotherReconcilerHasCreated() throws Exception {
    reconciler.reconcile(withServices("till-a"));
    new IntentReconciler(new InMemoryEntityClient(authority), "beijing", new Random(3))
        .reconcile(withServices("till-a", List.of("other")));

    reconciler.reconcile(withServices("till-a", List.of("desk", "new")));

    assertThat(servicesWithPods()).containsExactly("desk", "new");
  }

  @Test
  void doesNotExamineOtherServicesWhenServiceIsCreated() throws Exception {
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    int count = 2_000;
    var desired = withServices("till-a", IntStream.range(0, count).mapToObj(i -> "s" + i).toList());
    reconciler.reconcile(desired);
    var services = PersistentSortedMap.copyOf(desired.intent().services());
    var added = withServices("till-a").intent().services().get("shop/till");
    var next =
        new IntentReconciler.DesiredState(
            desired.intent().withServices(services.with("shop/till", added)),
            desired.keys(),
            desired.localRoutes());

    long before = threads.getCurrentThreadAllocatedBytes();
    reconciler.reconcile(next);

    assertThat((threads.getCurrentThreadAllocatedBytes() - before) / (2L * count))
        .as("allocated bytes per existing record, of which each Service has two")
        .isLessThan(800);
  }

  @Test
  void sendsNothingToPrunedServicesAfterRestart() throws Exception {
    removeManyServices();
    entities.recipients.clear();

    new IntentReconciler(entities, "beijing", new Random(3)).reconcile(withServices("till-a"));

    assertThat(entities.recipients)
        .filteredOn(entity -> entity.kind() == EntityKind.SERVICE)
        .extracting(EntityId::id)
        .containsExactlyInAnyOrder(
            "shop/desk", "shop/desk" + EDGE_PART, "shop/till", "shop/till" + EDGE_PART);
  }

  @Test
  void publishesAndRemovesPrunedServiceThatIsDeclaredAgain() throws Exception {
    removeManyServices();
    var late = entities.last(EntityKind.FABRIC);
    assertThat(late.command()).isInstanceOf(FabricCommand.PruneRemovedServices.class);

    reconciler.reconcile(withServices("till-a", List.of("s1")));
    entities.send(late);
    assertThat(servicesWithPods()).containsExactly("s1");

    reconciler.reconcile(withServices("till-a"));
    assertThat(ReconcilerFixtures.payloads(reconciler.published(), ServiceSpec.class))
        .contains(ServiceSpec.tombstone("shop", "s1"));
  }

  /** Another reconciler prunes the Service after this one has read the directory. */
  @Test
  void listsServiceThatIsPrunedWhileItIsDeclaredAgain() throws Exception {
    reconciler.reconcile(withServices("till-a"));
    reconciler.reconcile(withServices("till-a", List.of("till")));
    var desk = new TreeSet<>(List.of(new EntityId(EntityKind.SERVICE, "shop/desk")));
    var prune =
        new FabricCommand.PruneRemovedServices(
            authority.directory().orElseThrow().intentVersion(), desk);
    entities.beforeNext = new CommandEnvelope("beijing", prune);

    reconciler.reconcile(withServices("till-a"));

    assertThat(authority.history())
        .anyMatch(each -> each.event() instanceof FabricEvent.ResourcesPruned);
    assertThat(servicesWithPods()).containsExactly("desk", "till");
  }

  private void removeManyServices() throws Exception {
    reconciler.reconcile(
        withServices("till-a", IntStream.range(0, 40).mapToObj(i -> "s" + i).toList()));
    reconciler.reconcile(withServices("till-a"));
  }

  private List<String> servicesWithPods() throws Exception {
    return ReconcilerFixtures.payloads(reconciler.published(), ServiceSpec.class).stream()
        .filter(service -> !service.pods().isEmpty())
        .map(ServiceSpec::name)
        .toList();
  }

  /** Returns a desired state with two services, of which {@code till} has the given pod. */
  private static IntentReconciler.DesiredState withServices(String pod) {
    return withServices(pod, List.of("desk", "till"));
  }

  private static IntentReconciler.DesiredState withServices(String pod, List<String> names) {
    var desired = ReconcilerFixtures.desiredState(FABRIC);
    var services = new TreeMap<String, ServiceIntent>();
    for (var name : names) {
      var pods = new TreeMap<String, SortedSet<ServiceSpec.Pod>>();
      pods.put(
          "node1",
          new TreeSet<>(
              List.of(
                  new ServiceSpec.Pod(
                      null,
                      name.equals("till") ? pod : "desk-a",
                      null,
                      ServiceSpec.PodAttributes.DEFAULT))));
      services.put(
          "shop/" + name,
          new ServiceIntent(
              ServiceSpec.tombstone("shop", name).withFrontend(List.of(), new TreeSet<>()), pods));
    }
    var intent = desired.intent();
    return new IntentReconciler.DesiredState(
        new Intent(
            intent.fabric(),
            intent.nodes(),
            intent.communities(),
            services,
            ClusterSetIntent.NONE,
            PolicyIntent.EMPTY),
        desired.keys(),
        desired.localRoutes());
  }

  /** The history must show the reason long after the manifest and the registration are deleted. */
  @ParameterizedTest
  @EnumSource(RemovalReason.class)
  void journalsReasonForNodeRemoval(RemovalReason reason) throws Exception {
    reconciler.reconcile(ReconcilerFixtures.desiredState(FABRIC));
    var gone = reason == RemovalReason.REVOKED ? List.of("node3") : List.<String>of();
    var less = ReconcilerFixtures.desiredState(FabricFixture.of(0, 1, 2).community("red", 1, 2));

    reconciler.reconcile(
        new IntentReconciler.DesiredState(
            less.intent(), less.keys(), new TreeSet<>(gone), less.localRoutes()));

    assertThat(authority.history().stream().map(each -> each.event()))
        .filteredOn(NodeEvent.Removed.class::isInstance)
        .extracting(event -> ((NodeEvent.Removed) event).reason())
        .containsExactly(reason);
  }

  /** With Kubernetes, every cloud node reads the same change, and only one sends it first. */
  @Test
  void sendsOnlyTheChangeThatAnotherReconcilerHasSentFirst() throws Exception {
    reconciler.reconcile(ReconcilerFixtures.desiredState(FABRIC));
    var grown =
        ReconcilerFixtures.desiredState(FabricFixture.of(0, 1, 2, 3, 4).community("red", 1, 2));
    new IntentReconciler(new InMemoryEntityClient(authority), "beijing", new Random(3))
        .reconcile(grown);
    entities.recipients.clear();
    entities.directoryEntries = 0;

    reconciler.reconcile(grown);

    var uid =
        Objects.requireNonNull(authority.directory().orElseThrow().members().get("node4")).uid();
    assertThat(entities.recipients)
        .filteredOn(entity -> entity.kind() != EntityKind.FABRIC)
        .containsExactly(new EntityId(EntityKind.NODE, "beijing/" + uid));
    assertThat(entities.directoryEntries).isOne();
  }

  @Test
  void reportsNodeWithoutKeysWithoutSendingItsCommandAgain() throws Exception {
    var waiting = ReconcilerFixtures.desiredState(FABRIC.unregistered(3));
    reconciler.reconcile(waiting);
    entities.recipients.clear();

    assertThat(reconciler.reconcile(waiting))
        .extracting(Problem::code, Problem::subject)
        .containsExactly(tuple(NodeEntity.NOT_JOINED, "nodes/node3"));
    assertThat(entities.recipients).extracting(EntityId::kind).containsOnly(EntityKind.FABRIC);
    assertThat(reconciler.reconcile(ReconcilerFixtures.desiredState(FABRIC))).isEmpty();
  }

  @Test
  void revertsChangesByAnotherReconciler() throws Exception {
    reconciler.reconcile(ReconcilerFixtures.desiredState(FABRIC));
    var other = new IntentReconciler(new InMemoryEntityClient(authority), "beijing", new Random(3));
    other.reconcile(ReconcilerFixtures.desiredState(FABRIC.key(3, 1)));

    reconciler.reconcile(ReconcilerFixtures.desiredState(FABRIC));

    assertThat(ReconcilerFixtures.payloads(reconciler.published(), NodeGrant.class))
        .extracting(NodeGrant::recordKey)
        .contains(FabricFixture.keys(3, 0).recordKey());
  }

  /** Records every command and its recipient before passing the command on. */
  private static final class RecordingClient implements EntityClient {
    private final List<EntityId> recipients = new ArrayList<>();
    private final List<CommandEnvelope> sent = new ArrayList<>();
    private final EntityClient entities;
    private int directoryEntries;
    private @Nullable CommandEnvelope beforeNext;

    RecordingClient(EntityClient entities) {
      this.entities = entities;
    }

    /** Returns the last command that was sent to an entity of the given kind. */
    CommandEnvelope last(EntityKind kind) {
      return sent.reversed().stream()
          .filter(envelope -> envelope.to().kind() == kind)
          .findFirst()
          .orElseThrow();
    }

    @Override
    public CompletionStage<CommandReply> send(CommandEnvelope envelope) {
      if (beforeNext != null) {
        entities.send(beforeNext);
        beforeNext = null;
      }
      recipients.add(envelope.to());
      sent.add(envelope);
      return entities.send(envelope);
    }

    @Override
    public <R extends EntityQueryResult> CompletionStage<R> ask(
        EntityId entity, EntityQuery<R> query) {
      return entities
          .ask(entity, query)
          .thenApply(result -> {
            if (result instanceof FabricInventorySnapshot page) {
              directoryEntries += page.members().size() + page.resources().size();
            }
            return result;
          });
    }
  }
}
