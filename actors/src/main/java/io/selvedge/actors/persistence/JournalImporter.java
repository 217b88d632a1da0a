// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import io.selvedge.actors.backup.BackupRow;
import io.selvedge.actors.backup.BackupRow.Event;
import io.selvedge.actors.backup.BackupRow.SerializedPayload;
import io.selvedge.actors.backup.BackupRow.Snapshot;
import io.selvedge.actors.backup.BackupRowSource;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Types;
import org.jspecify.annotations.Nullable;

/**
 * Inserts backup rows into an empty journal within the caller's transaction. Events get new
 * ordering numbers that start at 1 and have no gaps, so projections of this journal must restart
 * from the beginning.
 */
final class JournalImporter implements AutoCloseable {
  private static final int BATCH_SIZE = 500;
  private static final String EVENT =
      "INSERT INTO event_journal (ordering, persistence_id, sequence_number, deleted, writer,"
          + " write_timestamp, adapter_manifest, event_ser_id, event_ser_manifest,"
          + " event_payload, meta_ser_id, meta_ser_manifest, meta_payload)"
          + " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)";
  private static final String TAG = "INSERT INTO event_tag (event_id, tag) VALUES (?, ?)";
  private static final String SNAPSHOT =
      "INSERT INTO snapshot (persistence_id, sequence_number, created, snapshot_ser_id,"
          + " snapshot_ser_manifest, snapshot_payload, meta_ser_id, meta_ser_manifest,"
          + " meta_payload) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)";

  private final Connection connection;
  private final JournalDataSource.Dialect dialect;
  private final PreparedStatement event;
  private final PreparedStatement tag;
  private final PreparedStatement snapshot;
  private long ordering;
  private long rows;

  JournalImporter(Connection connection, JournalDataSource.Dialect dialect) throws SQLException {
    this.connection = connection;
    this.dialect = dialect;
    this.event = connection.prepareStatement(EVENT);
    this.tag = connection.prepareStatement(TAG);
    this.snapshot = connection.prepareStatement(SNAPSHOT);
  }

  /** Inserts all rows and returns their number. */
  long put(BackupRowSource all) throws SQLException, IOException {
    for (var row = all.next(); row != null; row = all.next()) {
      put(row);
      if (++rows % BATCH_SIZE == 0) {
        flush();
      }
    }
    flush();
    restartOrdering();
    return rows;
  }

  private void put(BackupRow row) throws SQLException {
    switch (row) {
      case Event put -> {
        JdbcStatements.bind(
            event,
            ++ordering,
            put.entity(),
            put.number(),
            put.deleted(),
            put.writer(),
            put.writtenAt(),
            put.adapter());
        set(event, 8, put.content());
        set(event, 11, put.meta());
        event.addBatch();
        for (var each : put.tags()) {
          JdbcStatements.bind(tag, ordering, each).addBatch();
        }
      }
      case Snapshot put -> {
        JdbcStatements.bind(snapshot, put.entity(), put.number(), put.writtenAt());
        set(snapshot, 4, put.content());
        set(snapshot, 7, put.meta());
        snapshot.addBatch();
      }
    }
  }

  private static void set(
      PreparedStatement statement, int from, @Nullable SerializedPayload content)
      throws SQLException {
    if (content == null) {
      statement.setNull(from, Types.INTEGER);
      statement.setNull(from + 1, Types.VARCHAR);
      statement.setNull(from + 2, Types.BINARY);
    } else {
      statement.setInt(from, content.serializer());
      statement.setString(from + 1, content.manifest());
      statement.setBytes(from + 2, content.bytes().toArray());
    }
  }

  private void flush() throws SQLException {
    event.executeBatch();
    tag.executeBatch();
    snapshot.executeBatch();
  }

  /**
   * Resets the journal's ordering sequence, so that new events are ordered after the imported
   * events.
   */
  private void restartOrdering() throws SQLException {
    try (var statement = connection.createStatement()) {
      statement.execute(dialect.restartOrderingSql + (ordering + 1));
    }
  }

  @Override
  public void close() throws SQLException {
    event.close();
    tag.close();
    snapshot.close();
  }
}
