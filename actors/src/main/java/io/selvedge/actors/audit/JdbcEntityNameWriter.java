// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.persistence.JdbcStatements;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;

/**
 * Writes entity names to the audit tables. If several entities have had the same name, the name
 * refers to the entity that received it last.
 */
final class JdbcEntityNameWriter implements AutoCloseable {
  private final PreparedStatement update;
  private final PreparedStatement insert;

  JdbcEntityNameWriter(Connection connection) throws SQLException {
    update =
        connection.prepareStatement(
            "UPDATE entity_name SET entity = CASE WHEN since <= ? THEN ? ELSE entity END,"
                + " since = GREATEST(since, ?) WHERE kind = ? AND name = ?");
    insert = connection.prepareStatement("INSERT INTO entity_name VALUES (?, ?, ?, ?)");
  }

  void record(AuditEvent event) throws SQLException {
    if (event.entry().sequence() == 1) {
      recordId(event.entity());
    }
    if (event.name() != null) {
      name(event.entity(), event.name(), event.millis());
    }
  }

  /** Records that an entity's id is one of its names. */
  void recordId(EntityId entity) throws SQLException {
    // A site often has the name of a node or a Community, which must not become ambiguous.
    if (entity.kind() != EntityKind.SITE) {
      name(entity, entity.id(), 0);
    }
  }

  private void name(EntityId entity, String name, long since) throws SQLException {
    var kind = entity.kind().name();
    var id = entity.id();
    if (JdbcStatements.bind(update, since, id, since, kind, name).executeUpdate() == 0) {
      JdbcStatements.bind(insert, kind, name, id, since).executeUpdate();
    }
  }

  @Override
  public void close() throws SQLException {
    update.close();
    insert.close();
  }
}
