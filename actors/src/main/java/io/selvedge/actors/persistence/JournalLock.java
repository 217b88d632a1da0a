// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Instant;

/**
 * A cloud node's place at a journal, held by a connection of its own: the database gives it back
 * when the node dies. A node that is alone has the journal for itself; nodes of a cluster share it.
 * What keeps two owners of one entity apart is not this but the key of the journal's rows.
 */
final class JournalLock implements AutoCloseable {
    /** The lock's name among PostgreSQL's advisory locks; H2 locks its file instead. */
    private static final long LOCK = 0x5E1_7ED6EL;

    private final Connection connection;

    private JournalLock(Connection connection) {
        this.connection = connection;
    }

    /** Takes a place, on a connection that is the seat's from then on, also if this throws. */
    static JournalLock take(
            JournalDataSource connector, Connection connection, JournalModeCheck claim)
            throws JournalException {
        var seat = new JournalLock(connection);
        try {
            if (connector.dialect() == JournalDataSource.Dialect.POSTGRESQL) {
                seat.lock(connector, claim);
            }
            seat.requireFabric(connector, claim);
            seat.sign(claim);
            return seat;
        } catch (SQLException failed) {
            seat.close();
            throw DatabaseFaults.explain(connector.settings(), failed);
        } catch (JournalException refused) {
            seat.close();
            throw refused;
        }
    }

    @Override
    public void close() throws JournalException {
        try {
            connection.close();
        } catch (SQLException failed) {
            throw new JournalException("cannot leave the journal: " + failed.getMessage(), failed);
        }
    }

    /** Reads a row, and not what was remembered of it. */
    void touch() throws SQLException {
        try (var statement = connection.createStatement()) {
            statement.execute("SELECT fabric, RANDOM() FROM authority");
        }
    }

    private void lock(JournalDataSource connector, JournalModeCheck claim)
            throws SQLException, JournalException {
        try (var statement = connection.createStatement()) {
            // A node whose machine is gone is noticed within 20 s, not after PostgreSQL's two
            // hours.
            statement.execute("SET tcp_keepalives_idle = 5");
            statement.execute("SET tcp_keepalives_interval = 5");
            statement.execute("SET tcp_keepalives_count = 3");
        }
        var function = claim.isAlone() ? "pg_try_advisory_lock" : "pg_try_advisory_lock_shared";
        var sql = "SELECT " + function + "(?)";
        if (!Sql.query(connection, sql, row -> row.getBoolean(1), LOCK).contains(true)) {
            throw refused(connector, claim);
        }
    }

    private JournalException refused(JournalDataSource connector, JournalModeCheck claim)
            throws SQLException {
        var sql = "SELECT node FROM authority_seat WHERE alone = ? AND node <> ? ORDER BY node";
        var holders =
                Sql.query(connection, sql, row -> row.getString(1), !claim.isAlone(), claim.node());
        var names = holders.isEmpty() ? "another cloud node" : String.join(" and ", holders);
        return new JournalException(
                (claim.isAlone()
                                ? "%s: %s is in use by %s, but %s knows of no cloud node beside itself: declare"
                                        + " at least three, or end the others"
                                : "%s: %s is in use by %s, which knows of no other cloud node, so %s cannot share"
                                        + " it: restart that one once all are declared")
                        .formatted(JournalSettings.FIELD, connector, names, claim.node()),
                null,
                true);
    }

    private void requireFabric(JournalDataSource connector, JournalModeCheck claim)
            throws SQLException, JournalException {
        Sql.update(
                connection,
                "INSERT INTO authority (fabric) SELECT ? WHERE NOT EXISTS (SELECT 1 FROM authority)",
                claim.fabric());
        var sql = "SELECT fabric FROM authority";
        var owner = Sql.query(connection, sql, row -> row.getString(1)).getFirst();
        if (!owner.equals(claim.fabric())) {
            throw new JournalException(
                    "%s: %s belongs to the fabric '%s', not to '%s': give each fabric a database of its own"
                            .formatted(JournalSettings.FIELD, connector, owner, claim.fabric()));
        }
    }

    private void sign(JournalModeCheck claim) throws SQLException {
        Sql.update(connection, "DELETE FROM authority_seat WHERE node = ?", claim.node());
        var sql = "INSERT INTO authority_seat (node, alone, taken) VALUES (?, ?, ?)";
        Sql.update(connection, sql, claim.node(), claim.isAlone(), Timestamp.from(Instant.now()));
    }
}
