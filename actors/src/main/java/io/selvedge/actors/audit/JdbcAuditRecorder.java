// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.persistence.JdbcStatements;
import io.selvedge.model.HybridTimestamp;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Writes audit events to the database within the caller's transaction, which the caller commits. If
 * two writers record the same event concurrently, the primary key of the {@code history} table
 * rejects one of them, so no event is recorded twice.
 */
public final class JdbcAuditRecorder {
  private static final String HISTORY =
      """
      INSERT INTO history (kind, entity, sequence_number, event, message, happened, hlc_count, node_time,
        received_at, reporter, cause, details)
      VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
      """;

  private final Connection connection;

  /** Caches the last recorded position of each entity that was looked up since the last write. */
  private final Map<EntityId, RecordedPosition> positions = new HashMap<>();

  /**
   * The position up to which an entity's events are recorded in the audit tables.
   *
   * @param happened the latest time of any recorded event, which is not necessarily the time of the
   *     last event
   */
  record RecordedPosition(long sequence, HybridTimestamp happened) {
    static final RecordedPosition NONE = new RecordedPosition(0, HybridTimestamp.ZERO);

    RecordedPosition advance(AuditHistoryEntry next) {
      return new RecordedPosition(next.sequence(), happened.max(next.happened()));
    }
  }

  public JdbcAuditRecorder(Connection connection) {
    this.connection = connection;
  }

  /**
   * Writes events to the audit tables, skipping events that are already recorded. If this method
   * throws, the caller must roll the transaction back.
   *
   * @throws IllegalArgumentException if an entity's sequence numbers have a gap that is not the
   *     result of expiry
   */
  public void record(List<AuditEvent> events) throws SQLException {
    var resumed = new HashMap<EntityId, AuditRetentionCheckpoint>();
    var fresh = fresh(events, resumed);
    positions.clear();
    try (var insert = connection.prepareStatement(HISTORY)) {
      for (var each : fresh) {
        bind(insert, each.entry());
        insert.addBatch();
      }
      insert.executeBatch();
    }
    try (var intervals = new JdbcAuditFactStore(connection);
        var names = new JdbcEntityNameWriter(connection)) {
      for (var each : resumed.entrySet()) {
        intervals.restore(each.getKey(), each.getValue());
        names.recordId(each.getKey());
      }
      for (var each : fresh) {
        intervals.record(each);
        names.record(each);
      }
    }
  }

  /**
   * Returns the position from which an event continues. It differs from {@code known} if the event
   * directly follows the last expired event of its entity.
   */
  RecordedPosition skipExpired(RecordedPosition known, AuditEvent event) throws SQLException {
    long previous = event.entry().sequence() - 1;
    if (previous <= known.sequence()) {
      return known;
    }
    var checkpoint = new JdbcAuditCheckpoints(connection).of(event.entity());
    return checkpoint.sequence() == previous
        ? new RecordedPosition(previous, known.happened().max(checkpoint.happened()))
        : known;
  }

  RecordedPosition last(EntityId entity) throws SQLException {
    var known = positions.get(entity);
    if (known == null) {
      // H2 uses the index of an order only if the query selects no other columns.
      var sequence =
          first(entity, "sequence_number", "sequence_number DESC", row -> row.getLong(1));
      known =
          sequence.isEmpty()
              ? RecordedPosition.NONE
              : first(
                      entity,
                      "happened, hlc_count",
                      "happened DESC, hlc_count DESC, sequence_number DESC",
                      row ->
                          new RecordedPosition(
                              sequence.getFirst(),
                              new HybridTimestamp(row.getLong(1), row.getInt(2))))
                  .getFirst();
      positions.put(entity, known);
    }
    return known;
  }

  /**
   * Reads an entity's first history row in the given SQL sort order. The table has an index for
   * each order that callers pass.
   */
  private <T> List<T> first(
      EntityId entity, String columns, String order, JdbcStatements.RowMapper<T> mapper)
      throws SQLException {
    var sql =
        "SELECT %s FROM history WHERE kind = ? AND entity = ? ORDER BY kind, entity, %s LIMIT 1"
            .formatted(columns, order);
    return JdbcStatements.query(connection, sql, mapper, entity.kind().name(), entity.id());
  }

  /**
   * Returns the events that are not recorded yet.
   *
   * @param resumed receives the checkpoints that are directly followed by one of those events
   */
  private List<AuditEvent> fresh(
      List<AuditEvent> events, Map<EntityId, AuditRetentionCheckpoint> resumed)
      throws SQLException {
    var last = new HashMap<EntityId, Long>();
    var fresh = new ArrayList<AuditEvent>();
    for (var each : events) {
      long before = lastOf(each.entity(), last);
      long sequence = each.entry().sequence();
      if (sequence > before + 1) {
        var checkpoint = new JdbcAuditCheckpoints(connection).of(each.entity());
        if (sequence > checkpoint.sequence() + 1) {
          throw new IllegalArgumentException(
              "audit history of %s is missing event %d"
                  .formatted(each.entity(), Math.max(before, checkpoint.sequence()) + 1));
        }
        if (sequence == checkpoint.sequence() + 1) {
          resumed.put(each.entity(), checkpoint);
        }
      }
      if (sequence > before) {
        last.put(each.entity(), sequence);
        fresh.add(each);
      }
    }
    return fresh;
  }

  private long lastOf(EntityId entity, Map<EntityId, Long> known) throws SQLException {
    var last = known.get(entity);
    return last == null ? last(entity).sequence() : last;
  }

  private static void bind(PreparedStatement insert, AuditHistoryEntry entry) throws SQLException {
    var cause = entry.cause();
    JdbcStatements.bind(
        insert,
        entry.entity().kind().name(),
        entry.entity().id(),
        entry.sequence(),
        entry.event(),
        entry.message(),
        entry.happened().millis(),
        entry.happened().count(),
        entry.nodeTime() == null ? null : entry.nodeTime().toEpochMilli(),
        entry.receivedAt().toEpochMilli(),
        entry.reporter(),
        cause == null ? null : AuditJson.text(cause),
        entry.details());
  }
}
