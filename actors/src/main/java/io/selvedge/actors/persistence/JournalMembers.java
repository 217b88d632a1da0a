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
 * Which cloud nodes are members of a cluster, as they tell through the database that they share:
 * what keeps a node that is cut off from the others from forming a second cluster over one journal.
 * All times are the database's. Thread-safe; may wait for the database for five seconds.
 */
public final class JournalMembers {
    /** How often a member tells. */
    public static final Duration BEAT = Duration.ofSeconds(5);

    /** As long as the others need to notice that a cluster is gone: six beats. */
    private static final int SILENT_SECONDS = 30;

    private static final Logger LOG = LoggerFactory.getLogger(JournalMembers.class);

    private final DataSource database;
    private final JournalModeCheck claim;

    /** Members could not tell while the database was away: they have some beats to do so. */
    private volatile long doubtedUntil = System.nanoTime();

    JournalMembers(DataSource database, JournalModeCheck claim) {
        this.database = database;
        this.claim = claim;
    }

    /** Tells that this node is a member now. */
    public void beat() {
        if (claim.isAlone()) {
            return;
        }
        try (var connection = database.getConnection()) {
            beat(connection);
        } catch (SQLException unreachable) {
            LOG.warn("cannot tell that this node is a member: {}", unreachable.getMessage());
        }
    }

    /** Whether no other node has been a member for half a minute; false when nobody can say. */
    public boolean mayForm() {
        if (claim.isAlone()) {
            return true;
        }
        try (var connection = database.getConnection()) {
            return areOthersSilent(connection);
        } catch (SQLException unreachable) {
            LOG.warn("cannot tell whether there is a cluster: {}", unreachable.getMessage());
            return false;
        }
    }

    /** The same, and this node is a member if so: of several that ask at once, one may form. */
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
            LOG.warn("cannot claim to form a cluster: {}", unreachable.getMessage());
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
