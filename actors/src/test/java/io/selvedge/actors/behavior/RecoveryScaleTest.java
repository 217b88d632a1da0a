// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.AckedDesiredStateCache;
import io.selvedge.actors.authority.CheapSigner;
import io.selvedge.actors.authority.EntityFactory;
import io.selvedge.actors.authority.InMemoryAuthority;
import io.selvedge.actors.authority.IntentToCommandsTranslator;
import io.selvedge.actors.authority.IntentTranslationCache;
import io.selvedge.actors.backup.BackupRow;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.PublishedRecords;
import io.selvedge.actors.fabric.FabricInventorySnapshot;
import io.selvedge.actors.persistence.JournalBackups;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.actors.serialization.EventRowCodec;
import io.selvedge.actors.sharding.CloudNode;
import io.selvedge.actors.sharding.CloudNodeLocation;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.IkeKey;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.Intent.PodPool;
import io.selvedge.model.NodeRole;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.postgres.PostgresExtension;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures how long a single cloud node takes after startup to recover all Node entities without
 * receiving any request. The test uses 200 entities by default, or the number given by {@code
 * -Drecovery.nodes}.
 */
@Tag("slow")
class RecoveryScaleTest {
  private static final int NODES = Integer.getInteger("recovery.nodes", 200);
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final int MAX_IN_FLIGHT = 64;
  private static final CheapSigner SIGNER =
      new CheapSigner(new RecordPublicKey(Bytes.of(new byte[32])));

  @RegisterExtension static final PostgresExtension POSTGRES = new PostgresExtension();

  @TempDir private Path tempDirectory;
  private CloudNodeLocation location;

  @BeforeEach
  void chooseLocation() throws IOException {
    location = CloudNodeLocation.onLoopback("127.0.78.", 1, tempDirectory).getFirst();
  }

  @Test
  void recoversAllNodeEntitiesFromH2() throws Exception {
    recover("h2", TestJournals.file(tempDirectory));
  }

  @Test
  void recoversAllNodeEntitiesFromPostgres() throws Exception {
    recover("postgresql", TestJournals.server(POSTGRES.newDatabase(), tempDirectory));
  }

  @Test
  void answersBeforeASingleCloudNodeHasRecoveredTheOtherEntities() throws Exception {
    var settings = TestJournals.file(tempDirectory);
    fill(settings);
    withCloudNode(settings, (entities, _) -> queryAll(entities));
    withCloudNode(
        settings,
        (entities, granted) -> {
          await()
              .atMost(TIMEOUT)
              .ignoreExceptions()
              .until(() -> query(entities, NODES - 1).get() != null);
          await().during(Duration.ofSeconds(3)).until(() -> granted.size() < NODES);
          queryAll(entities);
          assertThat(granted).hasSize(NODES);
        });
  }

  private void recover(String database, JournalSettings settings) throws Exception {
    long events = fill(settings);
    withCloudNode(settings, (entities, _) -> queryAll(entities));
    long started = System.nanoTime();
    withCloudNode(
        settings,
        (_, granted) ->
            await("all Node entities to recover")
                .atMost(TIMEOUT)
                .until(() -> granted.size() == NODES));
    System.out.printf(
        "FIGURE %s: %d Node entities with %d events recovered %.1f s after"
            + " the start of their cloud node (target for PostgreSQL: 10000 in 60 s)%n",
        database, NODES, events, (System.nanoTime() - started) / 1e9);
  }

  private interface EntityAction {
    void run(EntityClient entities, Set<RecordSubjectId> granted) throws Exception;
  }

  private void withCloudNode(JournalSettings settings, EntityAction action) throws Exception {
    var granted = ConcurrentHashMap.<RecordSubjectId>newKeySet();
    try (var journal = JournalDatabase.open(settings, location.modeCheck())) {
      var entities =
          new ShardedEntityClient(
              journal,
              new EntityFactory("beijing", SIGNER),
              records -> collectGranted(records, granted));
      var node = new CloudNode(location, journal, entities.sharding());
      try {
        await().atMost(TIMEOUT).until(() -> node.up().size() == 1);
        action.run(entities, granted);
      } finally {
        node.clusterManager.close();
        await().atMost(TIMEOUT).until(() -> node.clusterManager.uptime().isZero());
      }
    }
  }

  private static void collectGranted(List<SignedRecord> records, Set<RecordSubjectId> granted) {
    records.stream()
        .map(SignedRecord::header)
        .filter(header -> RecordType.NODE_GRANT.equals(header.type()))
        .forEach(header -> granted.add(header.subject()));
  }

  private static CompletableFuture<?> query(EntityClient entities, int node) {
    var id = new EntityId(EntityKind.NODE, new RecordSubjectId("beijing", "u" + node).toString());
    return entities.ask(id, new PublishedRecords.PageQuery(0)).toCompletableFuture();
  }

  /** Queries every Node entity, which starts the entity and makes cluster sharding remember it. */
  private static void queryAll(EntityClient entities) {
    // The member is Up some time before sharding has started on it.
    await().atMost(TIMEOUT).ignoreExceptions().until(() -> query(entities, 0).get() != null);
    var pending = new ArrayDeque<CompletionStage<?>>();
    for (int node = 0; node < NODES; node++) {
      pending.add(query(entities, node));
      if (pending.size() >= MAX_IN_FLIGHT) {
        pending.remove().toCompletableFuture().join();
      }
    }
    pending.forEach(each -> each.toCompletableFuture().join());
  }

  /**
   * Fills the journal with the events of a newly created fabric, and returns the number of events.
   */
  private long fill(JournalSettings settings) throws Exception {
    var authority = new InMemoryAuthority("beijing", SIGNER, new Random(1));
    var keys = new TreeMap<String, NodeKeys>();
    for (int node = 0; node < NODES; node++) {
      keys.put("n" + node, keys(node));
    }
    var router =
        new IntentToCommandsTranslator(
            intent(), keys, new TreeSet<>(), new IntentTranslationCache());
    int before;
    do {
      before = authority.eventCount();
      var known = authority.directory().orElse(FabricInventorySnapshot.EMPTY);
      for (var envelope :
          router.fabricCommands(known, new TreeSet<>(), Bytes.of(new byte[32])).outgoing()) {
        authority.send(envelope);
        authority.settle();
      }
      authority
          .directory()
          .ifPresent(directory ->
              router
                  .route(directory, new AckedDesiredStateCache())
                  .outgoing()
                  .forEach(authority::send));
      authority.settle();
    } while (authority.eventCount() > before);

    var system = akka.actor.ActorSystem.create("rows", EventRowCodec.settings());
    var rows = new EventRowCodec(system).rows(authority.history(), Instant.EPOCH, "test");
    system.terminate();
    var left = new ArrayDeque<BackupRow>(rows);
    return JournalBackups.restore(settings, location.modeCheck(), left::poll);
  }

  private static Intent intent() {
    var nodes = new TreeMap<String, NodeIntent>();
    for (int node = 0; node < NODES; node++) {
      nodes.put(
          "n" + node,
          new NodeIntent(
              "n" + node,
              "u" + node,
              new TreeSet<>(Set.of(NodeRole.EDGE)),
              "site" + node / 10,
              "",
              "",
              new TreeSet<>(),
              List.of(),
              new TreeSet<>(),
              CloudToEdgeAccessSettings.PODS_ONLY,
              0));
    }
    var pool = new PodPool(Cidr.parse("10.128.0.0/10"), 26);
    return new Intent(
        new FabricIntent(
            "beijing",
            new TreeSet<>(Set.of(pool.cidr())),
            new TreeSet<>(Set.of(Cidr.parse("10.96.0.0/16"))),
            new TreeMap<>(),
            new TreeSet<>(Set.of(pool)),
            null,
            CloudPodNetworkSettings.NONE,
            ConnectorPorts.DEFAULT,
            FabricDnsSettings.DEFAULT,
            false),
        nodes,
        new TreeMap<>(),
        new TreeMap<>(),
        ClusterSetIntent.NONE,
        PolicyIntent.EMPTY);
  }

  private static NodeKeys keys(int node) {
    byte[] key = new byte[91];
    key[0] = 1;
    key[1] = (byte) (node >> 8);
    key[2] = (byte) node;
    var record = java.util.Arrays.copyOf(key, 32);
    return new NodeKeys(new RecordPublicKey(Bytes.of(record)), new IkeKey(Bytes.of(key)));
  }
}
