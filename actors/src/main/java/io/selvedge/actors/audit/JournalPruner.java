// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.persistence.JdbcStatements;
import io.selvedge.actors.persistence.PersistenceIds;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Deletes expired events from the journal and from the audit tables.
 *
 * <p>An event is deleted only if the audit tables contain it and a later event, and if it precedes
 * its entity's last two snapshots. Each transaction deletes the oldest events of one entity and
 * stores their effect as an {@link AuditRetentionCheckpoint}, so pruning can be interrupted at any
 * time. Several cloud nodes may prune concurrently. All methods block.
 */
final class JournalPruner {
  /** The most events that one transaction deletes, so that it delays other writes briefly. */
  static final int BATCH_SIZE = 500;

  private final DataSource database;
  private final ObjectMapper json;

  /**
   * The result of one pass over the journal.
   *
   * @param failed the number of entities that could not be pruned
   * @param problem the cause of the first failure, or null
   */
  record Result(long deleted, int failed, @Nullable String problem) {}

  /**
   * Creates a pruner.
   *
   * @param database a source of connections in auto-commit mode
   * @param json the mapper that wrote the events to the audit tables
   */
  JournalPruner(DataSource database, ObjectMapper json) {
    this.database = database;
    this.json = json;
  }

  /**
   * Deletes the events that expire and were received before the given time. An entity that cannot
   * be pruned does not affect the others.
   *
   * @throws SQLException if the database is unavailable
   */
  Result prune(Instant cutoff) throws SQLException {
    long deleted = 0;
    int failed = 0;
    String problem = null;
    for (var entity : entitiesWithTwoSnapshots()) {
      try (var connection = database.getConnection()) {
        try {
          deleted += prune(connection, entity, cutoff);
        } catch (SQLException | JsonProcessingException | RuntimeException failure) {
          failed++;
          problem = Objects.requireNonNullElse(problem, entity + ": " + failure.getMessage());
        }
      }
    }
    return new Result(deleted, failed, problem);
  }

  private List<EntityId> entitiesWithTwoSnapshots() throws SQLException {
    var sql =
        "SELECT persistence_id FROM snapshot WHERE persistence_id LIKE ?"
            + " GROUP BY persistence_id HAVING COUNT(*) > 1";
    var entities = new ArrayList<EntityId>();
    try (var connection = database.getConnection()) {
      for (var kind : AuditRetention.EVENT_CLASSES.keySet()) {
        entities.addAll(
            JdbcStatements.query(
                connection,
                sql,
                row -> PersistenceIds.of(row.getString(1)),
                PersistenceIds.prefix(kind) + "%"));
      }
    }
    return entities.stream().sorted().toList();
  }

  private long prune(Connection connection, EntityId entity, Instant cutoff)
      throws SQLException, JsonProcessingException {
    long limit = firstNeededEvent(connection, entity);
    var stored = new JdbcAuditCheckpoints(connection).of(entity);
    long after = stored.sequence();
    long deleted = 0;
    while (true) {
      var entries = entries(connection, entity, after, limit);
      var old = entries.stream().takeWhile(each -> isBefore(each, cutoff)).toList();
      var next = stored;
      var expired = new ArrayList<Long>();
      for (var entry : old) {
        var event =
            json.readValue(entry.details(), AuditRetention.EVENT_CLASSES.get(entity.kind()));
        if (AuditRetention.expires(event)) {
          var changes = AuditEventMapper.read(entity, event).changes();
          next = next.plus(new AuditEvent(entry, changes, null));
          expired.add(entry.sequence());
        }
      }
      if (!expired.isEmpty() && !delete(connection, entity, stored, next, expired)) {
        return deleted;
      }
      deleted += expired.size();
      if (old.size() < BATCH_SIZE) {
        return deleted;
      }
      stored = next;
      after = old.getLast().sequence();
    }
  }

  private static boolean isBefore(AuditHistoryEntry entry, Instant cutoff) {
    return entry.receivedAt().isBefore(cutoff) && entry.happened().millis() < cutoff.toEpochMilli();
  }

  /**
   * Returns the sequence number from which on an entity's events must be retained. An entity that
   * is recovering may have loaded the snapshot before the latest one, and the projection continues
   * after the last entry of the history.
   */
  private static long firstNeededEvent(Connection connection, EntityId entity) throws SQLException {
    var sql =
        "SELECT sequence_number FROM snapshot WHERE persistence_id = ?"
            + " ORDER BY sequence_number DESC LIMIT 1 OFFSET 1";
    var snapshot =
        JdbcStatements.query(
            connection, sql, row -> row.getLong(1), PersistenceIds.of(entity).id());
    long recorded = new JdbcAuditRecorder(connection).last(entity).sequence();
    return snapshot.isEmpty() ? 0 : Math.min(snapshot.getFirst(), recorded);
  }

  private static List<AuditHistoryEntry> entries(
      Connection connection, EntityId entity, long after, long limit) throws SQLException {
    return JdbcStatements.query(
        connection,
        "SELECT * FROM history WHERE kind = ? AND entity = ? AND sequence_number > ?"
            + " AND sequence_number < ? ORDER BY kind, entity, sequence_number LIMIT "
            + BATCH_SIZE,
        row -> JdbcAuditTrail.entry(entity, row),
        entity.kind().name(),
        entity.id(),
        after,
        limit);
  }

  /**
   * Replaces events with a checkpoint in one transaction. Returns false and changes nothing if
   * another cloud node has pruned the entity since {@code stored} was read.
   */
  private static boolean delete(
      Connection connection,
      EntityId entity,
      AuditRetentionCheckpoint stored,
      AuditRetentionCheckpoint next,
      List<Long> expired)
      throws SQLException {
    var checkpoints = new JdbcAuditCheckpoints(connection);
    connection.setAutoCommit(false);
    try {
      // The table has one row, whose lock serializes the pruners of all cloud nodes.
      var _ =
          JdbcStatements.query(connection, "SELECT fabric FROM authority FOR UPDATE", _ -> true);
      if (checkpoints.of(entity).sequence() != stored.sequence()) {
        return false;
      }
      deleteEvents(connection, entity, expired);
      for (var part : next.parts().entrySet()) {
        JdbcStatements.update(
            connection,
            "DELETE FROM audit_fact WHERE kind = ? AND entity = ? AND part = ?"
                + " AND begins < ? AND ends <= ?",
            entity.kind().name(),
            entity.id(),
            part.getKey(),
            part.getValue().begins(),
            part.getValue().begins());
      }
      checkpoints.save(entity, next);
      connection.commit();
      return true;
    } finally {
      connection.rollback();
      connection.setAutoCommit(true);
    }
  }

  /** Deletes events and their history entries. The database deletes their tags. */
  private static void deleteEvents(Connection connection, EntityId entity, List<Long> numbers)
      throws SQLException {
    var id = PersistenceIds.of(entity).id();
    try (var events =
            connection.prepareStatement(
                "DELETE FROM event_journal WHERE persistence_id = ?" + " AND sequence_number = ?");
        var history =
            connection.prepareStatement(
                "DELETE FROM history WHERE kind = ? AND entity = ?" + " AND sequence_number = ?")) {
      for (long number : numbers) {
        JdbcStatements.bind(events, id, number).addBatch();
        JdbcStatements.bind(history, entity.kind().name(), entity.id(), number).addBatch();
      }
      events.executeBatch();
      history.executeBatch();
    }
  }
}
