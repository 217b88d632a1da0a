// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Runs SQL statements with positional parameters over JDBC. */
public final class JdbcStatements {
  private JdbcStatements() {}

  /** Converts the current row of a result set. */
  @FunctionalInterface
  public interface RowMapper<T> {
    T map(ResultSet row) throws SQLException;
  }

  /** Sets the parameters of the statement in order, and returns the statement. */
  public static PreparedStatement bind(PreparedStatement statement, @Nullable Object... values)
      throws SQLException {
    for (int i = 0; i < values.length; i++) {
      statement.setObject(i + 1, values[i]);
    }
    return statement;
  }

  /** Runs a query whose parameters are already set, and returns all rows. */
  public static <T> List<T> rows(PreparedStatement query, RowMapper<T> mapper) throws SQLException {
    var all = new ArrayList<T>();
    try (var rows = query.executeQuery()) {
      while (rows.next()) {
        all.add(mapper.map(rows));
      }
    }
    return all;
  }

  /** Prepares and runs a query, and returns all rows. */
  public static <T> List<T> query(
      Connection connection, String sql, RowMapper<T> mapper, Object... values)
      throws SQLException {
    try (var query = connection.prepareStatement(sql)) {
      return rows(bind(query, values), mapper);
    }
  }

  /** Prepares and runs an INSERT, UPDATE or DELETE statement. */
  public static void update(Connection connection, String sql, Object... values)
      throws SQLException {
    try (var update = connection.prepareStatement(sql)) {
      bind(update, values).executeUpdate();
    }
  }
}
