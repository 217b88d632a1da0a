// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.DriverManager;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;

class JdbcStatementsTest {
  @Test
  void bindsParametersInOrderIncludingNull() throws SQLException {
    try (var connection = DriverManager.getConnection("jdbc:h2:mem:")) {
      JdbcStatements.update(connection, "CREATE TABLE node (id BIGINT, name VARCHAR(10))");
      JdbcStatements.update(connection, "INSERT INTO node VALUES (?, ?)", 1L, "edge1");
      try (var insert = connection.prepareStatement("INSERT INTO node VALUES (?, ?)")) {
        JdbcStatements.bind(insert, 2L, null).executeUpdate();
      }

      var sql = "SELECT id, name FROM node WHERE id >= ? ORDER BY id";
      JdbcStatements.RowMapper<String> text = row -> row.getLong(1) + " " + row.getString(2);
      assertThat(JdbcStatements.query(connection, sql, text, 1))
          .containsExactly("1 edge1", "2 null");
      assertThat(JdbcStatements.query(connection, sql, text, 3)).isEmpty();
    }
  }
}
