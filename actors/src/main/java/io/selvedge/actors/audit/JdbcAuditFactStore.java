// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.persistence.JdbcStatements;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Stores the time interval during which each piece of entity state ({@link AuditedStateFact}) is
 * valid. A new value ends the interval of the previous value. A value that arrives late is inserted
 * at its own timestamp and is valid until the next stored value starts.
 */
final class JdbcAuditFactStore implements AutoCloseable {
  private static final String FROM_PART =
      " FROM audit_fact WHERE kind = ? AND entity = ? AND part = ?";
  private static final String LATEST_FIRST = " ORDER BY kind, entity, part, begins DESC LIMIT 1";

  private final PreparedStatement before;
  private final PreparedStatement next;
  private final PreparedStatement update;
  private final PreparedStatement delete;
  private final PreparedStatement insert;

  private record ValidityInterval(long begins, long ends, @Nullable AuditedStateFact fact) {}

  JdbcAuditFactStore(Connection connection) throws SQLException {
    before =
        connection.prepareStatement(
            "SELECT begins, ends, fact" + FROM_PART + " AND begins <= ?" + LATEST_FIRST);
    next =
        connection.prepareStatement(
            "SELECT begins"
                + FROM_PART
                + " AND begins > ? ORDER BY kind, entity, part, begins LIMIT 1");
    update =
        connection.prepareStatement(
            "UPDATE audit_fact SET ends = ?, tree_node = ?"
                + " WHERE kind = ? AND entity = ? AND part = ? AND begins = ?");
    delete = connection.prepareStatement("DELETE" + FROM_PART + " AND begins = ?");
    insert =
        connection.prepareStatement(
            "INSERT INTO audit_fact (kind, entity, part, begins, ends, tree_node, fact)"
                + " VALUES (?, ?, ?, ?, ?, ?, ?)");
  }

  void record(AuditEvent event) throws SQLException {
    for (var change : event.changes()) {
      record(event, change);
    }
  }

  private void record(AuditEvent event, AuditFactChange change) throws SQLException {
    var kind = event.entity().kind().name();
    var id = event.entity().id();
    var part = change.part();
    long begins = event.millis();
    long searchUpTo = change.isAppendOnly() ? RelationalIntervalTree.LATEST : begins;
    var earlier =
        JdbcStatements.rows(
            JdbcStatements.bind(before, kind, id, part, searchUpTo), this::interval);
    AuditedStateFact previous = null;
    long ends;
    if (earlier.isEmpty()) {
      var later =
          JdbcStatements.rows(
              JdbcStatements.bind(next, kind, id, part, begins), row -> row.getLong(1));
      ends = later.isEmpty() ? RelationalIntervalTree.NEVER : later.getFirst();
    } else {
      var interval = earlier.getFirst();
      previous = interval.fact();
      ends = interval.ends();
      if (change.confirms(previous)) {
        return;
      }
      begins = change.begins(event, interval.begins());
      if (interval.begins() == begins) {
        // If two events have the same millisecond, the later event wins.
        JdbcStatements.bind(delete, kind, id, part, begins).executeUpdate();
      } else {
        long node = treeNode(previous, interval.begins(), begins);
        JdbcStatements.bind(update, begins, node, kind, id, part, interval.begins())
            .executeUpdate();
      }
    }
    insert(event.entity(), part, new ValidityInterval(begins, ends, change.after(previous)));
  }

  /** Stores the values of a checkpoint. Their parts must not have a value yet. */
  void restore(EntityId entity, AuditRetentionCheckpoint checkpoint) throws SQLException {
    for (var part : checkpoint.parts().entrySet()) {
      var value = part.getValue();
      insert(
          entity,
          part.getKey(),
          new ValidityInterval(value.begins(), RelationalIntervalTree.NEVER, value.fact()));
    }
  }

  private void insert(EntityId entity, String part, ValidityInterval interval) throws SQLException {
    var fact = interval.fact();
    JdbcStatements.bind(
            insert,
            entity.kind().name(),
            entity.id(),
            part,
            interval.begins(),
            interval.ends(),
            treeNode(fact, interval.begins(), interval.ends()),
            fact == null ? null : AuditJson.text(fact))
        .executeUpdate();
  }

  private static long treeNode(@Nullable AuditedStateFact fact, long begins, long ends) {
    return fact == null ? RelationalIntervalTree.NO_FACT : RelationalIntervalTree.of(begins, ends);
  }

  private ValidityInterval interval(ResultSet row) throws SQLException {
    var fact = row.getString(3);
    return new ValidityInterval(
        row.getLong(1), row.getLong(2), fact == null ? null : AuditJson.fact(fact));
  }

  @Override
  public void close() throws SQLException {
    try (before;
        next;
        update;
        delete;
        insert) {
      // try-with-resources closes every statement, even if closing one of them fails.
    }
  }
}
