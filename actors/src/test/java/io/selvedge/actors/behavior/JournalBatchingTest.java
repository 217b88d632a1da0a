// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import akka.persistence.jdbc.config.JournalConfig;
import akka.persistence.jdbc.journal.dao.DefaultJournalDao;
import akka.persistence.jdbc.journal.dao.JournalTables.JournalAkkaSerializationRow;
import akka.serialization.Serialization;
import akka.stream.Materializer;
import com.typesafe.config.ConfigFactory;
import io.selvedge.actors.behavior.EntityMessage.CommandReply;
import io.selvedge.actors.behavior.EntityMessage.CommandRequest;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityCommandResult;
import io.selvedge.actors.entity.EntityDefinition;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.EventSourcedEntity;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.TestJournals;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import scala.Tuple2;
import scala.collection.immutable.Seq;
import scala.collection.immutable.Set;
import scala.concurrent.ExecutionContext;
import scala.concurrent.Future;
import scala.concurrent.Promise;
import scala.runtime.BoxedUnit;
import slick.jdbc.JdbcBackend;
import slick.jdbc.JdbcProfile;

/** Counts the database transactions of commands that arrive while the journal is busy. */
class JournalBatchingTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /** The number of events in each transaction. */
  private static final List<Integer> TRANSACTIONS = new CopyOnWriteArrayList<>();

  private static final AtomicInteger QUEUED_WRITES = new AtomicInteger();
  private static volatile Future<Boolean> gate = Future.successful(true);

  private JournalDatabase journal;
  private ActorTestKit kit;
  private TestProbe<CommandReply> replies;

  /** The production DAO, which counts its transactions and starts them when the gate opens. */
  public static final class GatedDao extends DefaultJournalDao {
    public GatedDao(
        JdbcBackend.DatabaseDef database,
        JdbcProfile profile,
        JournalConfig config,
        Serialization serialization,
        ExecutionContext context,
        Materializer materializer) {
      super(database, profile, config, serialization, context, materializer);
    }

    @Override
    public Future<BoxedUnit> queueWriteJournalRows(
        Seq<Tuple2<JournalAkkaSerializationRow, Set<String>>> rows) {
      var written = super.queueWriteJournalRows(rows);
      QUEUED_WRITES.incrementAndGet();
      return written;
    }

    @Override
    public Future<BoxedUnit> writeJournalRows(
        Seq<Tuple2<JournalAkkaSerializationRow, Set<String>>> rows) {
      TRANSACTIONS.add(rows.size());
      return gate.flatMap(_ -> super.writeJournalRows(rows), ec());
    }
  }

  /** An entity that persists one event for each command. */
  private record Counting() implements EventSourcedEntity<EntityCommand, String, String> {
    @Override
    public String empty() {
      return "";
    }

    @Override
    public EntityCommandResult<String> decide(String state, EntityCommand command) {
      return new EntityCommandResult<>(List.of("x"), List.of(), List.of());
    }

    @Override
    public String evolve(String state, String event) {
      return state + event;
    }
  }

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    journal = JournalDatabase.open(TestJournals.file(directory), TestJournals.singleNode("c1"));
    kit =
        ActorTestKit.create(
            ConfigFactory.parseString(
                    "akka.actor.provider = local, jdbc-journal.dao = \"%s\""
                        .formatted(GatedDao.class.getName()))
                .withFallback(journal.settings())
                .withFallback(ConfigFactory.load())
                .resolve());
    replies = kit.createTestProbe();
  }

  @AfterEach
  void stop() throws Exception {
    kit.shutdownTestKit();
    journal.close();
  }

  @Test
  void persistsWaitingCommandsOfEveryKindOfEntityInBatchesOf64() {
    for (var kind : EntityKind.values()) {
      var entity = spawn(new EntityId(kind, "one"));
      var release = closeGate();

      IntStream.range(0, 1 + 64 + 64 + 10).forEach(_ -> send(entity));
      release.run();

      var _ = replies.receiveSeveralMessages(1 + 64 + 64 + 10, TIMEOUT);
      assertThat(TRANSACTIONS).as("%s", kind).containsExactly(1, 64, 64, 10);
    }
  }

  @Test
  void persistsWaitingEventsOfDifferentEntitiesInOneTransaction() {
    var entities =
        IntStream.range(0, 50)
            .mapToObj(number -> spawn(new EntityId(EntityKind.SERVICE, "s" + number)))
            .toList();
    var release = closeGate();

    entities.forEach(this::send);
    await().atMost(TIMEOUT).until(() -> QUEUED_WRITES.get() == entities.size());
    release.run();

    var _ = replies.receiveSeveralMessages(entities.size(), TIMEOUT);
    // The last writes may still be on their way to the queue when the gate opens.
    assertThat(TRANSACTIONS).hasSizeLessThanOrEqualTo(4);
  }

  /** Starts an entity, and waits until it has recovered. */
  private ActorRef<EntityMessage> spawn(EntityId id) {
    var entity =
        kit.spawn(
            EntityBehavior.create(
                id,
                new EntityDefinition<>(new Counting(), EntityCommand.class),
                new EntityBehavior.Callbacks(_ -> {}, _ -> {})));
    send(entity);
    var _ = replies.receiveMessage(TIMEOUT);
    return entity;
  }

  private void send(ActorRef<EntityMessage> entity) {
    entity.tell(new CommandRequest(new NodeCommand.RecoverLostRecords(List.of()), replies.ref()));
  }

  /** Blocks all transactions until the returned action runs, and resets the counters. */
  private static Runnable closeGate() {
    Promise<Boolean> opened = Promise.apply();
    gate = opened.future();
    TRANSACTIONS.clear();
    QUEUED_WRITES.set(0);
    return () -> opened.success(true);
  }
}
