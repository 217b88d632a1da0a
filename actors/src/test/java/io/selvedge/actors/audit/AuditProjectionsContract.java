// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import com.typesafe.config.ConfigFactory;
import io.selvedge.actors.audit.AuditTrail.HistoryResult;
import io.selvedge.actors.command.TunnelEvent;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.PolicyEntityIds;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.actors.policy.PolicyEntity;
import io.selvedge.actors.policy.PolicyEntityEvent;
import io.selvedge.actors.serialization.EventExamples;
import io.selvedge.actors.serialization.JournalJacksonModule;
import io.selvedge.model.Bytes;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks, for both H2 and PostgreSQL, that the audit projections record each event exactly once,
 * even if database connections or the actor system are killed.
 */
abstract class AuditProjectionsContract {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int ENTITIES = 6;
  private static final int ROUNDS = 5;

  @TempDir private Path directory;
  JournalDatabase journal;
  private ActorTestKit kit;

  abstract JournalSettings settings(Path directory) throws IOException;

  /** Aborts the work of all other database sessions. */
  abstract void killConnections() throws SQLException;

  @BeforeEach
  void open() throws Exception {
    journal = JournalDatabase.open(settings(directory), TestJournals.singleNode("c1"));
    kit = start();
  }

  @AfterEach
  void close() throws Exception {
    kit.shutdownTestKit();
    journal.close();
  }

  @Test
  void recordsEachEventOnceWhenConnectionsAreKilled() throws Exception {
    var events = EventExamples.events().filter(each -> each instanceof NodeEvent).toList();
    long journaled = 0;
    for (int round = 0; round < ROUNDS; round++) {
      for (int node = 0; node < ENTITIES; node++) {
        write(new EntityId(EntityKind.NODE, "beijing/n" + node), events);
        journaled += events.size();
      }
      long before = count("history");
      startProjections();
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofMillis(5))
          .until(() -> count("history") > before);
      killConnections();
      kit.shutdownTestKit();
      kit = start();
    }
    startProjections();
    long all = journaled;
    await().atMost(TIMEOUT).until(() -> count("history") == all);
    for (int node = 0; node < ENTITIES; node++) {
      assertThat(sequenceNumbers("beijing/n" + node))
          .isEqualTo(LongStream.rangeClosed(1, all / ENTITIES).boxed().toList());
    }
  }

  @Test
  void recordsNoDuplicatesWhenOffsetsAreLost() throws Exception {
    var tunnel = AuditEventFactory.tunnelId(1, 2);
    var events = EventExamples.events().filter(each -> each instanceof TunnelEvent).toList();
    write(tunnel, events);
    startProjections();
    await().atMost(TIMEOUT).until(() -> count("history") == events.size());
    var before = new JdbcAuditTrail(journal.reads()).statusAt(AuditEventFactory.minute(60));
    kit.shutdownTestKit();
    execute("DELETE FROM akka_projection_offset_store");
    kit = start();
    write(tunnel, events.subList(0, 1));
    startProjections();
    await().atMost(TIMEOUT).until(() -> count("history") == events.size() + 1);
    assertThat(new JdbcAuditTrail(journal.reads()).statusAt(AuditEventFactory.minute(60)))
        .isEqualTo(before);
  }

  /**
   * The journal reader skips an event if a cloud node freezes during a commit for longer than the
   * reader waits.
   */
  @Test
  void fetchesEventsThatJournalReaderSkipped() throws Exception {
    var node = new EntityId(EntityKind.NODE, "beijing/n1");
    var events = EventExamples.events().filter(each -> each instanceof NodeEvent).toList();
    write(node, events);
    execute(
        "DELETE FROM event_tag WHERE event_id IN (SELECT ordering FROM event_journal"
            + " WHERE sequence_number IN (1, 3, 4))");
    startProjections();
    await().atMost(TIMEOUT).until(() -> count("history") == events.size());
    assertThat(sequenceNumbers("beijing/n1")).hasSize(events.size());
  }

  @Test
  void findsThePolicyHistoryAsAWholeAndByPolicyName() throws Exception {
    var digest = Bytes.ofLongs(1);
    write(
        PolicyEntityIds.HISTORY,
        List.of(
            new PolicyEntityEvent.PolicyAdded("NetworkPolicy shop/web", digest),
            new PolicyEntityEvent.PolicyAdded("ClusterNetworkPolicy web", digest),
            new PolicyEntityEvent.PolicyDeleted(PolicyEntity.ENFORCEMENT),
            new PolicyEntityEvent.PolicyChanged("NetworkPolicy shop/web", digest)));
    kit.spawn(
        new AuditProjections(journal, () -> false)
            .projection(kit.system(), AuditProjections.ProjectionSource.POLICIES));
    await().atMost(TIMEOUT).until(() -> count("history") == 4);

    assertThat(sequenceNumbers("network-policies")).containsExactly(1L, 2L, 3L, 4L);
    assertThat(sequenceNumbers("shop/web")).containsExactly(1L, 4L);
    assertThat(sequenceNumbers("web")).containsExactly(2L);
    assertThat(sequenceNumbers("w_b")).isEmpty();
  }

  private void write(EntityId entity, List<Object> events) {
    JournalEventWriter.write(kit, entity, events);
  }

  private void startProjections() {
    var projections = new AuditProjections(journal, () -> false);
    for (var source : AuditProjections.ProjectionSource.ALL) {
      if (source.kind() == EntityKind.NODE || source.kind() == EntityKind.TUNNEL) {
        kit.spawn(projections.projection(kit.system(), source));
      }
    }
  }

  private ActorTestKit start() {
    return ActorTestKit.create(
        ConfigFactory.parseString("akka.actor.provider = local, akka.loglevel = ERROR")
            .withFallback(journal.settings())
            .withFallback(JournalJacksonModule.settings())
            .withFallback(ConfigFactory.load())
            .resolve());
  }

  private List<Long> sequenceNumbers(String name) {
    var found = new JdbcAuditTrail(journal.reads()).history(AuditQueries.all(null, name));
    return found instanceof HistoryResult.Entries(var entries, _)
        ? entries.stream().map(AuditHistoryEntry::sequence).sorted().toList()
        : new ArrayList<>();
  }

  private long count(String table) {
    try (var connection = journal.reads().getConnection();
        var statement = connection.createStatement();
        var rows = statement.executeQuery("SELECT count(*) FROM " + table)) {
      rows.next();
      return rows.getLong(1);
    } catch (SQLException killed) {
      return 0;
    }
  }

  void execute(String sql) throws SQLException {
    try (var connection = journal.reads().getConnection();
        var statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }
}
