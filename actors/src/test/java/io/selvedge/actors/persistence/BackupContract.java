// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.actor.ActorSystem;
import io.selvedge.actors.authority.FabricFixture;
import io.selvedge.actors.authority.InMemoryAuthority.JournaledEvent;
import io.selvedge.actors.authority.RestoreScenario;
import io.selvedge.actors.authority.SampleJournals;
import io.selvedge.actors.backup.BackupHeader;
import io.selvedge.actors.backup.BackupReader;
import io.selvedge.actors.backup.BackupRow;
import io.selvedge.actors.backup.BackupRowSource;
import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.serialization.BackupRestoreEventAppender;
import io.selvedge.actors.serialization.EventRowCodec;
import io.selvedge.model.Bytes;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a journal can be exported from one database and imported into another, H2 or
 * PostgreSQL, without any change.
 */
abstract class BackupContract {
  static final BackupHeader HEADER =
      new BackupHeader(
          "fabric-1",
          FabricFixture.keys(97, 0).recordKey(),
          FabricFixture.keys(99, 0).recordKey(),
          Instant.parse("2026-11-23T01:02:03Z"),
          null,
          new TreeMap<>());
  private static @Nullable ActorSystem system;

  @TempDir Path directory;

  /** Returns the settings of the source journal. Each call returns a new, empty journal. */
  abstract JournalSettings from(Path directory) throws IOException;

  abstract JournalSettings to(Path directory) throws IOException;

  @BeforeAll
  static void start() {
    system = ActorSystem.create("rows", EventRowCodec.settings());
  }

  @AfterAll
  static void stop() {
    system().terminate();
  }

  @Test
  void roundTripsBackupByteForByte() throws Exception {
    var from = from(directory.resolve("from"));
    fill(from, sampleHistory());
    var backup = export(from);
    var to = to(directory.resolve("to"));

    long count = JournalBackups.restore(to, modeCheck("c1"), reader(backup));

    assertThat(count).isEqualTo(sampleHistory().size());
    assertThat(new String(export(to), StandardCharsets.UTF_8))
        .isEqualTo(new String(backup, StandardCharsets.UTF_8));
    assertThat(new String(backup, StandardCharsets.UTF_8))
        .as("the backup is human-readable")
        .contains("\"payload\":{\"type\":\"FabricEvent.AddressAllocated\",\"uid\":\"uid-1\"");
  }

  @Test
  void exportsWhileJournalIsInUse() throws Exception {
    var from = from(directory.resolve("from"));
    fill(from, sampleHistory());
    try (var journal = JournalDatabase.open(from, modeCheck("c1"));
        var connection = journal.reads().getConnection();
        var statement = connection.createStatement()) {
      statement.execute("UPDATE event_journal SET writer = 'during'");
      assertThat(new String(export(from), StandardCharsets.UTF_8)).contains("during");
      assertThat(rows(export(from))).hasSize(sampleHistory().size());
    }
  }

  @Test
  void rejectsImportIntoNonEmptyJournal() throws Exception {
    var to = to(directory.resolve("to"));
    fill(to, sampleHistory().subList(0, 3));
    assertThatThrownBy(() -> fill(to, sampleHistory()))
        .isInstanceOf(JournalException.class)
        .hasMessageContaining(
            "is not empty (3 rows in table event_journal): specify an empty database");
    assertThat(rows(export(to))).hasSize(3);
  }

  @Test
  void importsNothingFromTruncatedBackup() throws Exception {
    var from = from(directory.resolve("from"));
    fill(from, sampleHistory());
    var text = new String(export(from), StandardCharsets.UTF_8);
    var truncated = text.substring(0, text.lastIndexOf('\n', text.length() - 2) + 1);
    var to = to(directory.resolve("to"));
    assertThatThrownBy(() ->
            JournalBackups.restore(
                to, modeCheck("c1"), reader(truncated.getBytes(StandardCharsets.UTF_8))))
        .hasMessageContaining("is truncated after line");
    assertThat(rows(export(to))).isEmpty();
  }

  /** The backup includes snapshots, deleted events and Akka's internal events. */
  @Test
  void preservesSnapshotsAndAkkaInternalRows() throws Exception {
    var from = from(directory.resolve("from"));
    var content = new BackupRow.SerializedPayload(13, "AB", Bytes.ofHex("00ff7b"));
    var json = new BackupRow.SerializedPayload(31, "State", text("{\"a\":1.50,\"b\":\"\u00e9\"}"));
    var odd = new BackupRow.SerializedPayload(31, "State", text("{\"a\" : 1, \"a\" : 2}"));
    var rows =
        List.<BackupRow>of(
            event("/sharding/NodeShard/3", 7, true, content, null),
            event("/sharding/NodeShard/3", 8, false, content, odd),
            new BackupRow.Snapshot("Node|a", 3, 5, odd, content),
            new BackupRow.Snapshot("Node|b", 9, 6, json, null));
    JournalBackups.restore(from, modeCheck("c1"), of(rows));
    assertThat(rows(export(from))).isEqualTo(rows);
  }

  /** A newly persisted event is ordered after all imported events. */
  @Test
  void appendsNewEventsAfterImportedEvents() throws Exception {
    var to = to(directory.resolve("to"));
    fill(to, sampleHistory());
    try (var journal = JournalDatabase.open(to, modeCheck("c1"));
        var connection = journal.reads().getConnection();
        var statement = connection.createStatement()) {
      statement.execute(
          "INSERT INTO event_journal (persistence_id, sequence_number, deleted, writer,"
              + " write_timestamp, event_ser_id, event_ser_manifest, event_payload)"
              + " SELECT 'Node|new', 1, deleted, writer, 0, 31, '', event_payload"
              + " FROM event_journal WHERE ordering = 1");
    }
    assertThat(rows(export(to)).getLast().entity()).isEqualTo("Node|new");
  }

  /**
   * After restoring an old backup, the authority publishes versions above those that the nodes
   * received after the backup was taken.
   */
  @Test
  void restoresOldBackupWithoutVersionRegression() throws Exception {
    var scenario = new RestoreScenario(11);
    var from = from(directory.resolve("from"));
    fill(from, scenario.backup());
    var to = to(directory.resolve("to"));
    var events = new EventRowCodec(system());
    var restored =
        new BackupRestoreEventAppender(reader(export(from)), events, HEADER.takenAt(), null);
    JournalBackups.restore(to, modeCheck("c1"), restored);
    var read =
        rows(export(to)).stream().map(row -> events.journaled((BackupRow.Event) row)).toList();
    assertThat(read.subList(0, read.size() - 1)).isEqualTo(scenario.backup());
    assertThat(read.getLast().event()).isEqualTo(new FabricEvent.EpochStarted(2));
    scenario.restoreAndVerify(read);
  }

  static List<JournaledEvent> sampleHistory() {
    return SampleJournals.populatedAuthority().history();
  }

  static void fill(JournalSettings settings, List<JournaledEvent> history) throws Exception {
    var rows = new EventRowCodec(system()).rows(history, HEADER.takenAt(), "test");
    JournalBackups.restore(settings, modeCheck("c1"), of(rows));
  }

  static byte[] export(JournalSettings settings) throws Exception {
    var out = new ByteArrayOutputStream();
    JournalBackups.export(settings, HEADER, out);
    return out.toByteArray();
  }

  private static BackupReader reader(byte[] backup) throws IOException {
    return new BackupReader("backup", new ByteArrayInputStream(backup));
  }

  static List<BackupRow> rows(byte[] backup) throws IOException {
    var reader = reader(backup);
    var rows = new ArrayList<BackupRow>();
    for (var row = reader.next(); row != null; row = reader.next()) {
      rows.add(row);
    }
    return rows;
  }

  static BackupRowSource of(List<BackupRow> rows) {
    Iterator<BackupRow> left = rows.iterator();
    return () -> left.hasNext() ? left.next() : null;
  }

  private static BackupRow.Event event(
      String entity,
      long number,
      boolean deleted,
      BackupRow.SerializedPayload content,
      BackupRow.@Nullable SerializedPayload meta) {
    return new BackupRow.Event(entity, number, deleted, "w", 1, "", new TreeSet<>(), content, meta);
  }

  private static Bytes text(String text) {
    return Bytes.of(text.getBytes(StandardCharsets.UTF_8));
  }

  private static CloudNodeCountCheck modeCheck(String node) {
    return TestJournals.singleNode(node);
  }

  private static ActorSystem system() {
    return Objects.requireNonNull(system);
  }
}
