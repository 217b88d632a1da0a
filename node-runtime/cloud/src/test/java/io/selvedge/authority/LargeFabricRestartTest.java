// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.actors.authority.CheapSigner;
import io.selvedge.actors.authority.EntityFactory;
import io.selvedge.actors.authority.FabricFixture;
import io.selvedge.actors.authority.InMemoryAuthority;
import io.selvedge.actors.behavior.EntityClient;
import io.selvedge.actors.behavior.EntityMessage.CommandReply;
import io.selvedge.actors.behavior.InMemoryEntityClient;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.EntityQueryResult;
import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.intent.kubernetes.KubernetesObjectListener;
import io.selvedge.model.NodePods;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.PolicySnapshotIndex;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.SignedRecordFilters;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Restarts the {@link IntentController} of a large fabric, and counts the entities that it contacts
 * before a change is published.
 */
@Tag("integration")
class LargeFabricRestartTest {
  private static final int EDGES = 2_000;
  private static final String CLUSTER = CloudNodeMain.CLUSTER;
  private static final CheapSigner SIGNER = new CheapSigner(FabricFixture.keys(99, 0).recordKey());

  @TempDir private Path directory;
  private LargeFabricManifests manifests;
  private final InMemoryAuthority authority = new InMemoryAuthority(CLUSTER, SIGNER, new Random(1));

  /** Every record that was signed, including those that a restored journal lacks. */
  private final List<SignedRecord> signed = new ArrayList<>();

  /** The entities that the last controller has sent a command. */
  private final Set<EntityId> contacted = new HashSet<>();

  /** The payloads of the last controller, with the number of entities contacted until then. */
  private final Map<Payload, Integer> published = new LinkedHashMap<>();

  private int commands;
  private Runnable afterCommand = () -> {};

  @BeforeEach
  void enroll() throws IOException {
    manifests = LargeFabricManifests.create(directory, EDGES);
    Files.createDirectories(directory.resolve("state"));
    manifests.register();
    manifests.register(2);
    manifests.declare("a");
    manifests.pair(1);
    declarePolicy("web");
    restart();
  }

  @Test
  void publishesChangesFromTheOutageFirstAndAllocatesLast() throws IOException {
    manifests.add("edge2000");
    restart();
    manifests.remove("edge2000");
    manifests.add("edge2001");
    manifests.pair(1_999);
    manifests.move(1_500, "a", "b");
    declarePolicy("db");

    restart();

    assertThat(contactedUntil(Community.class, each -> each.name().equals("pair"))).isLessThan(20);
    assertThat(contactedUntilGrant("edge1")).isLessThan(20);
    assertThat(contactedUntilGrant("edge1999")).isLessThan(20);
    assertThat(contactedUntil(Revocation.class, _ -> true)).isLessThan(20);
    assertThat(contactedUntil(PolicySnapshotIndex.class, _ -> true)).isLessThan(100);
    assertThat(contactedUntil(NodePods.class, each -> !each.pods().isEmpty())).isLessThan(100);
    assertThat(contactedUntilGrant("edge2001")).isEqualTo(contacted.size());
    assertThat(contactedUntilGrant("edge1500")).isGreaterThan(EDGES);
    assertThat(commands).as("one check and one desired state each").isLessThan(2 * EDGES + 400);
  }

  @Test
  void publishesChangesDuringTheLossCheck() {
    afterCommand =
        () -> {
          if (commands == 200) {
            try {
              Files.delete(manifests.intent().resolve("pair.yaml"));
            } catch (IOException failure) {
              throw new UncheckedIOException(failure);
            }
          }
          if (commands >= 200 && published.isEmpty()) {
            LockSupport.parkNanos(Duration.ofMillis(15).toNanos()); // for the directory watcher
          }
        };

    restart();

    assertThat(contactedUntil(Community.class, each -> each.members().isEmpty()))
        .isLessThan(EDGES / 2);
    assertThat(contacted).hasSizeGreaterThan(EDGES);
  }

  @Test
  void supersedesLostRecordsOfAChangedCommunity() throws IOException {
    var backup = authority.history();
    manifests.pair(2);
    restart();
    authority.restore(backup);
    manifests.pair(3);

    restart();

    assertThat(grants())
        .filteredOn(grant -> grant.communities().contains("pair"))
        .extracting(NodeGrant::name)
        .containsExactlyInAnyOrder("edge0", "edge3");
    assertThat(SignedRecordFilters.newest(signed)).allMatch(each -> each.version().epoch() > 1);
  }

  @Test
  void retainsTheUidAndAddressOfALostNode() throws IOException {
    var backup = authority.history();
    manifests.add("edge2001");
    restart();
    var before = grants();
    authority.restore(backup);
    manifests.add("edge2000");
    manifests.pair(2_001);

    restart();

    assertThat(grants()).hasSize(before.size() + 1);
    assertThat(grants()).extracting(NodeGrant::fabricAddress).doesNotHaveDuplicates();
    assertThat(grants()).extracting(NodeGrant::podCidrs).doesNotHaveDuplicates();
  }

  @Test
  void enablesPoliciesOnlyTogetherWithThePods() {
    assertThat(contactedUntil(PolicySnapshotIndex.class, _ -> true)).isGreaterThan(EDGES);
  }

  /** Runs a new controller until it reports that the desired state is applied. */
  private void restart() {
    contacted.clear();
    published.clear();
    commands = 0;
    var stored = SignedRecordFilters.newest(signed);
    var view = TrustedFabricView.of(List.of(), SIGNER.key());
    var progress = new AtomicReference<>(IntentController.Progress.NONE);
    try (var controller =
        IntentController.start(
            new AuthorityDirectories(
                manifests.intent(), manifests.registrations(), directory.resolve("state")),
            new EntityFactory(CLUSTER, SIGNER),
            new RecordingClient(),
            new ClusterSetRecordLookup(() -> view, _ -> CompletableFuture.completedFuture(stored)),
            _ -> {},
            null,
            KubernetesObjectListener.NONE,
            progress::set)) {
      await().atMost(Duration.ofMinutes(2)).until(() -> !controller.isStarting());
      assertThat(progress.get().manifestHash()).isNotNull();
      assertThat(progress.get().problems()).isEmpty();
    }
    assertThat(signed.stream().map(each -> List.of(each.slot(), each.version())).distinct().count())
        .as("no version is signed twice")
        .isEqualTo(signed.size());
  }

  private List<NodeGrant> grants() {
    return SignedRecordFilters.payloads(SignedRecordFilters.newest(signed), NodeGrant.class);
  }

  private int contactedUntilGrant(String node) {
    return contactedUntil(NodeGrant.class, grant -> grant.name().equals(node));
  }

  private <P> int contactedUntil(Class<P> type, Predicate<P> filter) {
    return published.entrySet().stream()
        .filter(each -> type.isInstance(each.getKey()) && filter.test(type.cast(each.getKey())))
        .findFirst()
        .orElseThrow()
        .getValue();
  }

  private void declarePolicy(String app) throws IOException {
    Files.writeString(
        manifests.intent().resolve("policy.yaml"),
        """
        apiVersion: networking.k8s.io/v1
        kind: NetworkPolicy
        metadata: { name: isolate, namespace: shop }
        spec: { podSelector: { matchLabels: { app: %1$s } } }
        ---
        apiVersion: v1
        kind: Pod
        metadata: { name: app, namespace: shop, labels: { app: %1$s } }
        spec: { nodeName: edge7 }
        """
            .formatted(app));
  }

  private final class RecordingClient implements EntityClient {
    private final EntityClient entities =
        new InMemoryEntityClient(authority, InMemoryAuthority::deliver);

    @Override
    public CompletionStage<CommandReply> send(CommandEnvelope envelope) {
      int before = authority.eventCount();
      var reply = entities.send(envelope);
      contacted.add(envelope.to());
      for (var event : authority.since(before)) {
        authority
            .published(event)
            .ifPresent(record -> {
              signed.add(record);
              published.putIfAbsent(record.decode().orElseThrow().payload(), contacted.size());
            });
      }
      if (envelope.to().kind() != EntityKind.FABRIC) {
        commands++;
        afterCommand.run();
      }
      return reply;
    }

    @Override
    public <R extends EntityQueryResult> CompletionStage<R> ask(
        EntityId entity, EntityQuery<R> query) {
      return entities.ask(entity, query);
    }
  }
}
