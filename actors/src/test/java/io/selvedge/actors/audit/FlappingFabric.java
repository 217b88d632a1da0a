// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static org.awaitility.Awaitility.await;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.typed.ActorSystem;
import com.typesafe.config.ConfigFactory;
import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.EntityFactory;
import io.selvedge.actors.authority.FabricFixture;
import io.selvedge.actors.backup.BackupHeader;
import io.selvedge.actors.backup.BackupReader;
import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.actors.behavior.LocalEntityClient;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.persistence.JdbcStatements;
import io.selvedge.actors.persistence.JournalBackups;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.JournalException;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.actors.persistence.PersistenceIds;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.actors.serialization.JournalJacksonModule;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.Report;
import io.selvedge.model.TimestampedAuditReport;
import io.selvedge.wire.ReportMessage;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A journal with the entities and projections of an unchanging fabric, in which one tunnel changes
 * its path once per simulated day.
 */
final class FlappingFabric implements AutoCloseable {
  /** The most days whose reports are sent in one message. */
  static final int BATCH_DAYS = 25;

  /** The reader waits for ten queries at each gap in the journal, and pruning leaves gaps. */
  private static final String SETTINGS =
      """
      akka { actor.provider = local, loglevel = ERROR }
      jdbc-read-journal.refresh-interval = 100ms
      jdbc-read-journal.journal-sequence-retrieval.query-delay = 100ms
      """;

  private final JournalSettings settings;
  private final JournalDatabase journal;
  private final LocalEntityClient entities;
  private final ActorTestKit kit;
  private final Map<String, String> subjects = new HashMap<>();
  private Instant start = Instant.now().truncatedTo(ChronoUnit.SECONDS);
  private int day;

  FlappingFabric(JournalSettings settings) throws JournalException {
    this.settings = settings;
    journal = JournalDatabase.open(settings, TestJournals.singleNode("c1"));
    entities = new LocalEntityClient(journal, new EntityFactory("beijing", FabricFixture.signer()));
    kit =
        ActorTestKit.create(
            ConfigFactory.parseString(SETTINGS)
                .withFallback(journal.settings())
                .withFallback(JournalJacksonModule.settings())
                .withFallback(ConfigFactory.load())
                .resolve());
  }

  /** Declares the nodes, and records them in the audit tables. */
  void declare() throws Exception {
    var desired = FabricFixture.of(0, 1, 2).desiredState();
    var keys = new TreeMap<String, NodeKeys>();
    desired
        .registrations()
        .forEach((name, pair) -> keys.put(name, new NodeKeys(pair.recordKey(), pair.ikeKey())));
    var _ =
        new IntentReconciler(entities, "beijing", new Random(1))
            .reconcile(
                new IntentReconciler.DesiredState(
                    desired.intent(), keys, new TreeSet<>(), desired.localRoutes()));
    project();
    trail().nodeNames().forEach((subject, name) -> subjects.put(name, subject));
    send(new NodeCommand.OpenReportEpoch(new ReportMessage.OpenEpoch(7, 0), now()));
  }

  /** Advances the simulated time. The projections do not run in the meantime. */
  void flap(int days) {
    for (int end = day + days; day < end; ) {
      int first = day + 1;
      var reports = new ArrayList<TimestampedAuditReport>();
      while (day < end && reports.size() < BATCH_DAYS) {
        boolean direct = ++day % 2 == 0;
        reports.add(
            new TimestampedAuditReport(
                now(),
                new HybridTimestamp(now().toEpochMilli(), 0),
                new Report.Tunnel(
                    RecordSubjectId.parse(subject("node2")),
                    direct ? Report.TunnelStage.ESTABLISHED : Report.TunnelStage.RELAYED,
                    direct ? Report.PathKind.DIRECT : Report.PathKind.RELAY,
                    AuditEventCause.of("the uplink changed"))));
      }
      send(new NodeCommand.AcceptReports(new ReportMessage.Batch(1, first, first, reports), now()));
    }
  }

  private String subject(String name) {
    return Objects.requireNonNull(subjects.get(name));
  }

  /** Journals the events of another entity, with snapshots after the last two events. */
  void write(EntityId entity, List<Object> events) throws SQLException {
    JournalEventWriter.write(kit, entity, events);
    try (var connection = journal.reads().getConnection()) {
      for (int sequence : List.of(events.size() - 1, events.size())) {
        JdbcStatements.update(
            connection,
            "INSERT INTO snapshot VALUES (?, ?, 0, 0, '', ?, NULL, NULL, NULL)",
            PersistenceIds.of(entity).id(),
            sequence,
            new byte[0]);
      }
    }
  }

  private void send(NodeCommand command) {
    var _ =
        entities.send(new CommandEnvelope(subject("node1"), command)).toCompletableFuture().join();
  }

  /** Runs the projections until they have recorded all events. */
  void project() {
    var projections = new AuditProjections(journal, () -> false);
    var running =
        AuditProjections.ProjectionSource.ALL.stream()
            .filter(source -> count("event_tag WHERE tag = '" + source.tag() + "'") > 0)
            .map(source -> kit.spawn(projections.projection(kit.system(), source)))
            .toList();
    await().atMost(Duration.ofMinutes(3)).until(() -> count("history") == count("event_tag"));
    running.forEach(each -> kit.stop(each, Duration.ofMinutes(1)));
  }

  /** Restores a backup of this fabric into another journal. */
  FlappingFabric restoreTo(JournalSettings target) throws Exception {
    var key = FabricFixture.signer().key();
    var backup = new ByteArrayOutputStream();
    JournalBackups.export(
        settings, new BackupHeader("beijing", key, key, now(), null, new TreeMap<>()), backup);
    JournalBackups.restore(
        target,
        TestJournals.singleNode("c1"),
        new BackupReader("backup", new ByteArrayInputStream(backup.toByteArray())));
    var restored = new FlappingFabric(target);
    restored.subjects.putAll(subjects);
    restored.start = start;
    restored.day = day;
    return restored;
  }

  Instant now() {
    return start.plus(Duration.ofDays(day));
  }

  JournalDatabase journal() {
    return journal;
  }

  ActorSystem<?> system() {
    return kit.system();
  }

  JdbcAuditTrail trail() {
    return new JdbcAuditTrail(journal.reads());
  }

  long count(String rows) {
    try (var connection = journal.reads().getConnection()) {
      return JdbcStatements.query(connection, "SELECT count(*) FROM " + rows, row -> row.getLong(1))
          .getFirst();
    } catch (SQLException failed) {
      throw new AssertionError(failed);
    }
  }

  @Override
  public void close() throws JournalException {
    kit.shutdownTestKit();
    entities.close();
    journal.close();
  }
}
