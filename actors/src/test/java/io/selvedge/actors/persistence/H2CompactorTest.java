// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class H2CompactorTest {
  private final Random random = new Random(1);

  @Test
  void reusesTheSpaceOfSparseChunksAndLeavesAnIdleDatabaseAlone(@TempDir Path directory)
      throws Exception {
    // RETENTION_TIME=0 replaces the 45 s for which H2 does not touch a new chunk.
    var url = "jdbc:h2:%s/journal;WRITE_DELAY=0;RETENTION_TIME=0".formatted(directory);
    try (var connection = DriverManager.getConnection(url)) {
      JdbcStatements.update(
          connection, "CREATE TABLE events (a VARCHAR UNIQUE, b VARCHAR UNIQUE, c VARCHAR UNIQUE)");
      var store = H2Compactor.storeOf(connection);
      var file = store.getFileStore();
      int rows = 0;
      for (; file.size() < 2 * H2Compactor.MIN_FILE_BYTES; rows++) {
        insert(connection);
      }
      long uncompacted = file.size();

      var compactor = new H2Compactor(store);
      for (int i = 0; i < rows; i++) {
        insert(connection);
        if (i % 50 == 0) {
          compactor.step();
        }
      }
      assertThat(file.size()).as("with twice the rows").isLessThan(uncompacted * 5 / 4);

      for (int i = 0; i < H2Compactor.STEPS_AFTER_COMMIT; i++) {
        compactor.step();
      }
      long version = store.getCurrentVersion();
      compactor.step();
      assertThat(store.getCurrentVersion()).isEqualTo(version);
      assertThat(
              JdbcStatements.query(connection, "SELECT count(*) FROM events", row -> row.getInt(1)))
          .containsExactly(2 * rows);
    }
  }

  private void insert(Connection connection) throws SQLException {
    JdbcStatements.update(connection, "INSERT INTO events VALUES (?, ?, ?)", key(), key(), key());
  }

  private String key() {
    return random.nextLong() + "x".repeat(200);
  }
}
