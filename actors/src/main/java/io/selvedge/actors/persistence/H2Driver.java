// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Properties;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;
import org.h2.jdbc.JdbcConnection;
import org.jspecify.annotations.Nullable;

/**
 * H2's driver, with connections that can be aborted. A pool that closes aborts those in use; H2's
 * own ignore it, and the rows of what they had begun stay locked for as long as the process lives.
 */
public final class H2Driver extends org.h2.Driver {
    /**
     * The plugin asks for new events by a range on the wrong side of a join, for which H2 reads all
     * tags there ever were.
     */
    private static final Pattern POLL =
            Pattern.compile(
                    "\\((x\\d+\\.x\\d+) > \\?\\) and \\(\\1 <= \\?\\)\\)\\) and \\(\\1 = (x\\d+\\.\"event_id\")\\)");

    /** Called by connection pools. */
    public H2Driver() {}

    @Override
    public @Nullable Connection connect(String url, Properties settings) throws SQLException {
        return acceptsURL(url) ? new Abortable(url, settings) : null;
    }

    private static final class Abortable extends JdbcConnection {
        Abortable(String url, Properties settings) throws SQLException {
            super(url, settings, null, null, false);
        }

        @Override
        public PreparedStatement prepareStatement(String sql) throws SQLException {
            return super.prepareStatement(
                    POLL.matcher(sql).replaceFirst("($2 > ?) and ($2 <= ?))) and ($1 = $2)"));
        }

        /** Returns when the transaction is rolled back. */
        @Override
        public void abort(Executor executor) {
            try {
                close();
            } catch (SQLException failed) {
                throw new IllegalStateException("cannot abort " + this, failed);
            }
        }
    }
}
