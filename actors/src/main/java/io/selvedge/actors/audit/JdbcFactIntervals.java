// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Types;
import org.jspecify.annotations.Nullable;

/**
 * Keeps what stood when, as intervals: a new standing ends the one before it, and lasts until the
 * one after it, if what came late belongs between two.
 */
final class JdbcFactIntervals implements AutoCloseable {
    private static final String OF_PART =
            " FROM standing WHERE kind = ? AND entity = ? AND part = ?";
    private static final String BACKWARDS = " ORDER BY kind, entity, part, begins DESC LIMIT 1";

    private final PreparedStatement before;
    private final PreparedStatement next;
    private final PreparedStatement update;
    private final PreparedStatement delete;
    private final PreparedStatement insert;

    private record Interval(long begins, long ends, @Nullable Fact fact) {}

    JdbcFactIntervals(Connection connection) throws SQLException {
        before =
                connection.prepareStatement(
                        "SELECT begins, ends, fact" + OF_PART + " AND begins <= ?" + BACKWARDS);
        next =
                connection.prepareStatement(
                        "SELECT begins"
                                + OF_PART
                                + " AND begins > ? ORDER BY kind, entity, part, begins LIMIT 1");
        update =
                connection.prepareStatement(
                        "UPDATE standing SET ends = ?, fork = ?"
                                + " WHERE kind = ? AND entity = ? AND part = ? AND begins = ?");
        delete = connection.prepareStatement("DELETE" + OF_PART + " AND begins = ?");
        insert =
                connection.prepareStatement(
                        "INSERT INTO standing (kind, entity, part, begins, ends, fork, fact)"
                                + " VALUES (?, ?, ?, ?, ?, ?, ?)");
    }

    void record(AuditEvent happening) throws SQLException {
        for (var standing : happening.standings()) {
            record(happening, standing);
        }
    }

    private void record(AuditEvent happening, FactChange standing) throws SQLException {
        long begins = happening.millis();
        var before = before(happening, standing);
        if (before != null && standing.goesOn(before.fact())) {
            return;
        }
        long ends = before == null ? nextBegin(happening, standing) : before.ends();
        if (before != null && before.begins() == begins) {
            // Within one millisecond, the later event counts.
            key(delete, 1, happening, standing);
            delete.setLong(4, begins);
            delete.executeUpdate();
        } else if (before != null) {
            update.setLong(1, begins);
            update.setLong(
                    2,
                    before.fact() == null
                            ? IntervalTreeNode.GONE
                            : IntervalTreeNode.of(before.begins(), begins));
            key(update, 3, happening, standing);
            update.setLong(6, before.begins());
            update.executeUpdate();
        }
        var fact = standing.after(before == null ? null : before.fact());
        insert(happening, new FactChange(standing.part(), fact), begins, ends);
    }

    private void insert(AuditEvent happening, FactChange standing, long begins, long ends)
            throws SQLException {
        var fact = standing.fact();
        key(insert, 1, happening, standing);
        insert.setLong(4, begins);
        insert.setLong(5, ends);
        insert.setLong(6, fact == null ? IntervalTreeNode.GONE : IntervalTreeNode.of(begins, ends));
        if (fact == null) {
            insert.setNull(7, Types.VARCHAR);
        } else {
            insert.setString(7, AuditJson.text(fact));
        }
        insert.executeUpdate();
    }

    private @Nullable Interval before(AuditEvent happening, FactChange standing)
            throws SQLException {
        key(before, 1, happening, standing);
        before.setLong(4, happening.millis());
        try (var rows = before.executeQuery()) {
            if (!rows.next()) {
                return null;
            }
            var fact = rows.getString(3);
            return new Interval(
                    rows.getLong(1), rows.getLong(2), fact == null ? null : AuditJson.fact(fact));
        }
    }

    private long nextBegin(AuditEvent happening, FactChange standing) throws SQLException {
        key(next, 1, happening, standing);
        next.setLong(4, happening.millis());
        try (var rows = next.executeQuery()) {
            return rows.next() ? rows.getLong(1) : IntervalTreeNode.NEVER;
        }
    }

    private static void key(
            PreparedStatement of, int from, AuditEvent happening, FactChange standing)
            throws SQLException {
        var entity = happening.entity();
        of.setString(from, entity.kind().name());
        of.setString(from + 1, entity.id());
        of.setString(from + 2, standing.part());
    }

    @Override
    public void close() throws SQLException {
        try (before;
                next;
                update;
                delete;
                insert) {
            // All are closed, whichever of them fails.
        }
    }
}
