// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks which cloud nodes are members of an Akka cluster, using heartbeats in their shared database. This prevents a partitioned node from forming a second cluster on the same journal. All timestamps come from the database clock. Thread-safe; methods may block on the database for up to five seconds.
 */
public final class JournalMembers {
    /**
     * The interval at which each cluster member writes its heartbeat to the database.
     */
    public static final Duration BEAT = Duration.ofSeconds(5);

    /**
     * The time after its last heartbeat at which a node is no longer considered a member, in seconds. It equals six heartbeats, the time that other nodes need to detect a lost cluster.
     */
    private static final int SILENT_SECONDS = 30;

    private static final Logger LOG = LoggerFactory.getLogger(JournalMembers.class);

    private final DataSource database;
    private final JournalModeCheck claim;

    /**
     * The {@code System.nanoTime} before which this node must not form a cluster. Members cannot write heartbeats during a database outage, so they get a grace period afterwards.
     */
    private volatile long doubtedUntil = System.nanoTime();

    JournalMembers(DataSource database, JournalModeCheck claim) {
        this.database = database;
        this.claim = claim;
    }

    /**
     * Writes a heartbeat that marks this node as a current cluster member.
     */
    public void beat() {
        if (claim.isAlone()) {
            return;
        }
        try (var connection = database.getConnection()) {
            beat(connection);
        } catch (SQLException unreachable) {
            LOG.warn("failed to write the cluster membership heartbeat to the database: {}", unreachable.getMessage());
        }
    }

    /**
     * Returns whether this node may form a new cluster because no other node has written a heartbeat for 30 seconds. Returns false if the database is unreachable.
     */
    public boolean mayForm() {
        if (claim.isAlone()) {
            return true;
        }
        try (var connection = database.getConnection()) {
            return areOthersSilent(connection);
        } catch (SQLException unreachable) {
            LOG.warn("failed to check the database for an existing cluster: {}", unreachable.getMessage());
            return false;
        }
    }

    /**
     * Atomically checks that no other node is a cluster member and, if so, registers this node as a member. If several nodes call this method concurrently, at most one may form the cluster.
     */
    public boolean claimForming() {
        if (claim.isAlone()) {
            return true;
        }
        try (var connection = database.getConnection();
                var lock = connection.createStatement()) {
            connection.setAutoCommit(false);
            lock.execute("LOCK TABLE authority_seat IN EXCLUSIVE MODE");
            boolean may = areOthersSilent(connection) && System.nanoTime() - doubtedUntil >= 0;
            if (may) {
                beat(connection);
            }
            connection.commit();
            return may;
        } catch (SQLException unreachable) {
            doubtedUntil = System.nanoTime() + BEAT.multipliedBy(3).toNanos();
            LOG.warn("failed to acquire the right to form a new cluster: {}", unreachable.getMessage());
            return false;
        }
    }

    private void beat(Connection connection) throws SQLException {
        var sql = "UPDATE authority_seat SET last_member = CURRENT_TIMESTAMP WHERE node = ?";
        Sql.update(connection, sql, claim.node());
    }

    private boolean areOthersSilent(Connection connection) throws SQLException {
        var sql =
                "SELECT count(*) FROM authority_seat WHERE node <> ? AND last_member >"
                        + " CURRENT_TIMESTAMP - INTERVAL '%d' SECOND".formatted(SILENT_SECONDS);
        return Sql.query(connection, sql, row -> row.getLong(1), claim.node()).contains(0L);
    }
}
