// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import io.selvedge.actors.backup.BackupRow;
import io.selvedge.actors.backup.BackupRow.Event;
import io.selvedge.actors.backup.BackupRow.SerializedPayload;
import io.selvedge.actors.backup.BackupRow.Snapshot;
import io.selvedge.actors.backup.BackupRowSource;
import io.selvedge.model.Bytes;
import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Reads a consistent snapshot of a journal for a backup: all events in order, followed by the
 * latest snapshot of each entity. Rows are read in pages within one transaction, which the caller
 * must end.
 */
final class JournalExporter implements BackupRowSource {
  private static final int PAGE_SIZE = 500;

  private final Connection connection;
  private final Deque<BackupRow> page = new ArrayDeque<>();
  private long ordering = Long.MIN_VALUE;
  private @Nullable String entity;

  JournalExporter(Connection connection) {
    this.connection = connection;
  }

  @Override
  public @Nullable BackupRow next() throws IOException {
    try {
      if (page.isEmpty() && entity == null) {
        readEvents();
      }
      if (page.isEmpty()) {
        readSnapshots();
      }
      return page.poll();
    } catch (SQLException failed) {
      throw new IOException("failed to read the journal: " + failed.getMessage(), failed);
    }
  }

  private void readEvents() throws SQLException {
    var sql = "SELECT * FROM event_journal WHERE ordering > ? ORDER BY ordering LIMIT " + PAGE_SIZE;
    long from = ordering;
    var events =
        JdbcStatements.query(
            connection, sql, row -> Map.entry(row.getLong("ordering"), event(row)), from);
    ordering = events.isEmpty() ? from : events.getLast().getKey();
    var tags = tags(from, ordering);
    events.forEach(each -> page.add(tagged(each.getValue(), tags.get(each.getKey()))));
  }

  private SortedMap<Long, SortedSet<String>> tags(long after, long to) throws SQLException {
    var tags = new TreeMap<Long, SortedSet<String>>();
    var sql = "SELECT event_id, tag FROM event_tag WHERE event_id > ? AND event_id <= ?";
    JdbcStatements.query(
            connection, sql, row -> Map.entry(row.getLong(1), row.getString(2)), after, to)
        .forEach(
            tag -> tags.computeIfAbsent(tag.getKey(), _ -> new TreeSet<>()).add(tag.getValue()));
    return tags;
  }

  private void readSnapshots() throws SQLException {
    var sql =
        "SELECT * FROM snapshot s WHERE persistence_id > ? AND sequence_number = (SELECT"
            + " max(sequence_number) FROM snapshot n WHERE n.persistence_id ="
            + " s.persistence_id) ORDER BY persistence_id LIMIT "
            + PAGE_SIZE;
    var after = entity == null ? "" : entity;
    var snapshots = JdbcStatements.query(connection, sql, JournalExporter::snapshot, after);
    page.addAll(snapshots);
    entity = snapshots.isEmpty() ? after : snapshots.getLast().entity();
  }

  private static Snapshot snapshot(ResultSet row) throws SQLException {
    return new Snapshot(
        row.getString("persistence_id"),
        row.getLong("sequence_number"),
        row.getLong("created"),
        content(row, "snapshot"),
        meta(row));
  }

  private static Event event(ResultSet row) throws SQLException {
    return new Event(
        row.getString("persistence_id"),
        row.getLong("sequence_number"),
        row.getBoolean("deleted"),
        row.getString("writer"),
        row.getLong("write_timestamp"),
        Objects.requireNonNullElse(row.getString("adapter_manifest"), ""),
        new TreeSet<>(),
        content(row, "event"),
        meta(row));
  }

  private static Event tagged(Event event, @Nullable SortedSet<String> tags) {
    return tags == null
        ? event
        : new Event(
            event.entity(),
            event.number(),
            event.deleted(),
            event.writer(),
            event.writtenAt(),
            event.adapter(),
            tags,
            event.content(),
            event.meta());
  }

  private static SerializedPayload content(ResultSet row, String prefix) throws SQLException {
    return new SerializedPayload(
        row.getInt(prefix + "_ser_id"),
        row.getString(prefix + "_ser_manifest"),
        Bytes.of(row.getBytes(prefix + "_payload")));
  }

  private static @Nullable SerializedPayload meta(ResultSet row) throws SQLException {
    return row.getBytes("meta_payload") == null ? null : content(row, "meta");
  }
}
