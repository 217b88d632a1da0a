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
 * An H2 JDBC driver whose connections can be aborted. A connection pool aborts its active
 * connections when it closes. Standard H2 connections ignore the abort, so their open transactions
 * would lock rows until the process exits.
 */
public final class H2Driver extends org.h2.Driver {
  /**
   * Matches the Akka Persistence JDBC query that polls for new events, so that this driver can
   * rewrite it. The original query limits the range of event numbers only on the event table, which
   * makes H2 scan the whole joined tag table. The rewritten query applies the range to the tag
   * table.
   */
  private static final Pattern POLL_QUERY =
      Pattern.compile(
          "\\((x\\d+\\.x\\d+) > \\?\\) and \\(\\1 <= \\?\\)\\)\\) and \\(\\1 ="
              + " (x\\d+\\.\"event_id\")\\)");

  /** Creates the driver. Connection pools call this constructor by reflection. */
  public H2Driver() {}

  @Override
  public @Nullable Connection connect(String url, Properties settings) throws SQLException {
    return acceptsURL(url) ? new AbortableConnection(url, settings) : null;
  }

  private static final class AbortableConnection extends JdbcConnection {
    AbortableConnection(String url, Properties settings) throws SQLException {
      super(url, settings, null, null, false);
    }

    @Override
    public PreparedStatement prepareStatement(String sql) throws SQLException {
      return super.prepareStatement(
          POLL_QUERY.matcher(sql).replaceFirst("($2 > ?) and ($2 <= ?))) and ($1 = $2)"));
    }

    /** Closes the connection and returns after its transaction has been rolled back. */
    @Override
    public void abort(Executor executor) {
      try {
        close();
      } catch (SQLException failed) {
        throw new IllegalStateException("failed to abort database connection " + this, failed);
      }
    }
  }
}
