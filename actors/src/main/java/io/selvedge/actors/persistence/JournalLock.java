// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Instant;

/**
 * A cloud node's lock on the journal. The lock is tied to a dedicated connection, so the database
 * releases it if the node fails. A single cloud node locks the journal exclusively, and the nodes
 * of a cluster share the lock.
 *
 * <p>This lock does not prevent two nodes from writing events for the same entity. The primary key
 * of the journal table does that.
 */
final class JournalLock implements AutoCloseable {
  /** The id of the PostgreSQL advisory lock. H2 uses a file lock instead. */
  private static final long LOCK_ID = 0x5E1_7ED6EL;

  private final Connection connection;

  private JournalLock(Connection connection) {
    this.connection = connection;
  }

  /**
   * Acquires the journal lock. The lock takes ownership of the connection, and closes it if this
   * method throws.
   */
  static JournalLock acquire(
      JournalDataSource dataSource, Connection connection, CloudNodeCountCheck mode)
      throws JournalException {
    var journalLock = new JournalLock(connection);
    try {
      if (dataSource.dialect() == JournalDataSource.Dialect.POSTGRESQL) {
        journalLock.lock(dataSource, mode);
      }
      journalLock.requireFabric(dataSource, mode);
      journalLock.registerNode(mode);
      return journalLock;
    } catch (SQLException failed) {
      journalLock.close();
      throw DatabaseErrors.explain(dataSource.settings(), failed);
    } catch (JournalException rejected) {
      journalLock.close();
      throw rejected;
    }
  }

  @Override
  public void close() throws JournalException {
    try {
      connection.close();
    } catch (SQLException failed) {
      throw new JournalException(
          "failed to release the journal lock: " + failed.getMessage(), failed);
    }
  }

  /**
   * Checks that the database is readable. The query includes a random value, so that the database
   * cannot answer it from its result cache.
   */
  void checkReadable() throws SQLException {
    try (var statement = connection.createStatement()) {
      statement.execute("SELECT fabric, RANDOM() FROM authority");
    }
  }

  private void lock(JournalDataSource dataSource, CloudNodeCountCheck mode)
      throws SQLException, JournalException {
    try (var statement = connection.createStatement()) {
      // Detect a failed host within 20 s instead of PostgreSQL's default of two hours.
      statement.execute("SET tcp_keepalives_idle = 5");
      statement.execute("SET tcp_keepalives_interval = 5");
      statement.execute("SET tcp_keepalives_count = 3");
    }
    var function = mode.isAlone() ? "pg_try_advisory_lock" : "pg_try_advisory_lock_shared";
    var sql = "SELECT " + function + "(?)";
    if (!JdbcStatements.query(connection, sql, row -> row.getBoolean(1), LOCK_ID).contains(true)) {
      throw lockConflict(dataSource, mode);
    }
  }

  private JournalException lockConflict(JournalDataSource dataSource, CloudNodeCountCheck mode)
      throws SQLException {
    var sql = "SELECT node FROM authority_node WHERE alone = ? AND node <> ? ORDER BY node";
    var holders =
        JdbcStatements.query(
            connection, sql, row -> row.getString(1), !mode.isAlone(), mode.node());
    var names = holders.isEmpty() ? "another cloud node" : String.join(" and ", holders);
    return new JournalException(
        (mode.isAlone()
                ? "%s: %s is in use by %s, but %s is configured as the only cloud node: declare at"
                    + " least three cloud nodes, or stop the other nodes"
                : "%s: %s is locked by %s, which runs as the only cloud node, so %s cannot share"
                    + " it: declare all cloud nodes, then restart the node that holds the lock")
            .formatted(JournalSettings.FIELD, dataSource, names, mode.node()),
        null,
        true);
  }

  private void requireFabric(JournalDataSource dataSource, CloudNodeCountCheck mode)
      throws SQLException, JournalException {
    JdbcStatements.update(
        connection,
        "INSERT INTO authority (fabric) SELECT ? WHERE NOT EXISTS (SELECT 1 FROM authority)",
        mode.fabric());
    var sql = "SELECT fabric FROM authority";
    var owner = JdbcStatements.query(connection, sql, row -> row.getString(1)).getFirst();
    if (!owner.equals(mode.fabric())) {
      throw new JournalException(
          "%s: %s belongs to fabric '%s', not to '%s': use a separate database for each fabric"
              .formatted(JournalSettings.FIELD, dataSource, owner, mode.fabric()));
    }
  }

  private void registerNode(CloudNodeCountCheck mode) throws SQLException {
    JdbcStatements.update(connection, "DELETE FROM authority_node WHERE node = ?", mode.node());
    var sql = "INSERT INTO authority_node (node, alone, opened_at) VALUES (?, ?, ?)";
    JdbcStatements.update(
        connection, sql, mode.node(), mode.isAlone(), Timestamp.from(Instant.now()));
  }
}
