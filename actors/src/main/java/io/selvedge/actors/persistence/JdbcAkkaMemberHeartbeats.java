// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import io.selvedge.failure.FailureReporter;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;

/**
 * Tracks which cloud nodes are members of an Akka cluster, using heartbeats in their shared
 * database. This prevents a partitioned node from forming a second cluster on the same journal. All
 * timestamps come from the database clock. Thread-safe; methods may block on the database for up to
 * five seconds.
 */
public final class JdbcAkkaMemberHeartbeats {
  /** The interval at which each cluster member writes its heartbeat to the database. */
  public static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(5);

  /**
   * The time after its last heartbeat at which a node is no longer considered a member, in seconds.
   * It equals six heartbeats, the time that other nodes need to detect a lost cluster.
   */
  private static final int MEMBER_TIMEOUT_SECONDS = 30;

  private final FailureReporter failure = FailureReporter.ofAuthority();
  private static final String UNREACHABLE = "failed to reach the database";

  private final DataSource database;
  private final CloudNodeCountCheck mode;

  /**
   * The {@code System.nanoTime} before which this node must not form a new Akka cluster. It is set
   * after a database outage, during which the members of an existing cluster cannot write
   * heartbeats. The delay lets them write new heartbeats, so that this node does not mistake them
   * for failed nodes.
   */
  private volatile long graceUntil = System.nanoTime();

  JdbcAkkaMemberHeartbeats(DataSource database, CloudNodeCountCheck mode) {
    this.database = database;
    this.mode = mode;
  }

  /** Writes a heartbeat that marks this node as a current cluster member. */
  public void heartbeat() {
    if (mode.isAlone()) {
      return;
    }
    try (var connection = database.getConnection()) {
      heartbeat(connection);
      failure.clear();
    } catch (SQLException unreachable) {
      failure.retrying(UNREACHABLE, unreachable);
    }
  }

  /**
   * Returns whether this node may form a new cluster because no other node has written a heartbeat
   * for 30 seconds. Returns false if the database is unreachable.
   */
  public boolean mayForm() {
    if (mode.isAlone()) {
      return true;
    }
    try (var connection = database.getConnection()) {
      return noOtherMembers(connection);
    } catch (SQLException unreachable) {
      failure.retrying(UNREACHABLE, unreachable);
      return false;
    }
  }

  /**
   * Atomically checks that no other node is a cluster member and, if so, registers this node as a
   * member. If several nodes call this method concurrently, at most one may form the cluster.
   */
  public boolean claimForming() {
    if (mode.isAlone()) {
      return true;
    }
    try (var connection = database.getConnection();
        var lock = connection.createStatement()) {
      connection.setAutoCommit(false);
      lock.execute("LOCK TABLE authority_node IN EXCLUSIVE MODE");
      boolean allowed = noOtherMembers(connection) && System.nanoTime() - graceUntil >= 0;
      if (allowed) {
        heartbeat(connection);
      }
      connection.commit();
      return allowed;
    } catch (SQLException unreachable) {
      graceUntil = System.nanoTime() + HEARTBEAT_INTERVAL.multipliedBy(3).toNanos();
      failure.retrying(UNREACHABLE, unreachable);
      return false;
    }
  }

  private void heartbeat(Connection connection) throws SQLException {
    var sql = "UPDATE authority_node SET last_member = CURRENT_TIMESTAMP WHERE node = ?";
    JdbcStatements.update(connection, sql, mode.node());
  }

  private boolean noOtherMembers(Connection connection) throws SQLException {
    var sql =
        "SELECT count(*) FROM authority_node WHERE node <> ? AND last_member >"
            + " CURRENT_TIMESTAMP - INTERVAL '%d' SECOND".formatted(MEMBER_TIMEOUT_SECONDS);
    return JdbcStatements.query(connection, sql, row -> row.getLong(1), mode.node()).contains(0L);
  }
}
