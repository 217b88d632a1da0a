// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.persistence.JdbcStatements;
import io.selvedge.actors.persistence.PersistenceIds;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes each entity's {@link AuditRetentionCheckpoint}, using a connection that the
 * caller owns. Checkpoints are rows of the journal's snapshot table, with ids such as {@code
 * Audit|Node|beijing/uid-1}. They are therefore part of every backup, and they survive a rebuild of
 * the audit tables.
 *
 * <p>To rebuild the audit tables, stop all cloud nodes and empty the tables {@code
 * akka_projection_offset_store}, {@code history}, {@code audit_fact} and {@code entity_name}. Never
 * delete rows of the snapshot table, because they replace the events that have expired.
 */
record JdbcAuditCheckpoints(Connection connection) {
  private static final String PREFIX = "Audit|";

  /** The id of the row that has the latest time of all checkpoints. */
  private static final String LATEST = PREFIX + "latest";

  /** The id of Akka's JSON serializer. Akka never reads these rows. */
  private static final int JSON_SERIALIZER = 31;

  AuditRetentionCheckpoint of(EntityId entity) throws SQLException {
    return read(id(entity));
  }

  /** Returns the time up to which events of any entity have expired, or null if none has. */
  @Nullable Instant expiredUntil() throws SQLException {
    return read(LATEST).expiredUntil();
  }

  /** Replaces an entity's checkpoint. The caller's transaction must exclude other writers. */
  void save(EntityId entity, AuditRetentionCheckpoint checkpoint) throws SQLException {
    write(id(entity), checkpoint);
    if (checkpoint.millis() > read(LATEST).millis()) {
      write(
          LATEST,
          new AuditRetentionCheckpoint(
              1, checkpoint.millis(), 0, AuditRetentionCheckpoint.NONE.parts()));
    }
  }

  private static String id(EntityId entity) {
    return PREFIX + PersistenceIds.of(entity).id();
  }

  private AuditRetentionCheckpoint read(String id) throws SQLException {
    var sql = "SELECT snapshot_payload FROM snapshot WHERE persistence_id = ?";
    var found =
        JdbcStatements.query(connection, sql, row -> new String(row.getBytes(1), UTF_8), id);
    return found.isEmpty() ? AuditRetentionCheckpoint.NONE : AuditJson.checkpoint(found.getFirst());
  }

  private void write(String id, AuditRetentionCheckpoint checkpoint) throws SQLException {
    JdbcStatements.update(connection, "DELETE FROM snapshot WHERE persistence_id = ?", id);
    JdbcStatements.update(
        connection,
        "INSERT INTO snapshot (persistence_id, sequence_number, created, snapshot_ser_id,"
            + " snapshot_ser_manifest, snapshot_payload) VALUES (?, ?, ?, ?, ?, ?)",
        id,
        checkpoint.sequence(),
        checkpoint.millis(),
        JSON_SERIALIZER,
        "ExpiredEventsCheckpoint",
        AuditJson.text(checkpoint).getBytes(UTF_8));
  }
}
