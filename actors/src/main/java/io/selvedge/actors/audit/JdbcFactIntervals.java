// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.persistence.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Stores the time interval during which each audit fact is valid. A new fact ends the interval of the previous fact. A fact that arrives late and belongs between two others is valid until the following fact starts.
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
        var kind = happening.entity().kind().name();
        var id = happening.entity().id();
        var part = standing.part();
        long begins = happening.millis();
        var earlier = Sql.rows(Sql.bind(before, kind, id, part, begins), this::interval);
        Fact previous = null;
        long ends;
        if (earlier.isEmpty()) {
            var later = Sql.rows(Sql.bind(next, kind, id, part, begins), row -> row.getLong(1));
            ends = later.isEmpty() ? IntervalTreeNode.NEVER : later.getFirst();
        } else {
            var interval = earlier.getFirst();
            previous = interval.fact();
            ends = interval.ends();
            if (standing.goesOn(previous)) {
                return;
            }
            if (interval.begins() == begins) {
                // If two events have the same millisecond, the later event wins.
                Sql.bind(delete, kind, id, part, begins).executeUpdate();
            } else {
                long node = treeNode(previous, interval.begins(), begins);
                Sql.bind(update, begins, node, kind, id, part, interval.begins()).executeUpdate();
            }
        }
        var fact = standing.after(previous);
        var json = fact == null ? null : AuditJson.text(fact);
        Sql.bind(insert, kind, id, part, begins, ends, treeNode(fact, begins, ends), json)
                .executeUpdate();
    }

    private static long treeNode(@Nullable Fact fact, long begins, long ends) {
        return fact == null ? IntervalTreeNode.GONE : IntervalTreeNode.of(begins, ends);
    }

    private Interval interval(ResultSet row) throws SQLException {
        var fact = row.getString(3);
        return new Interval(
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
