// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.postgres.PostgresExtension;
import io.selvedge.postgres.TestDatabase;
import io.selvedge.testkit.SharesFixture;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

@Tag("postgres")
@SharesFixture("postgres")
class PostgresJournalTest extends JournalDatabaseContract {
  @RegisterExtension static final PostgresExtension POSTGRES = new PostgresExtension();

  @TempDir private Path directory;
  private TestDatabase database;

  @Override
  @BeforeEach
  void open() throws Exception {
    database = POSTGRES.newDatabase();
    super.open();
  }

  @Override
  JournalSettings settings(Path directory) throws IOException {
    return TestJournals.server(database, directory);
  }

  /**
   * A cloud node that freezes or loses its host during a transaction keeps the lock on an event's
   * sequence number.
   */
  @Test
  void abortsIdleTransactionThatBlocksAnotherWriter() throws Exception {
    var settings = TestJournals.server(POSTGRES.newDatabase(), directory);
    try (var journal = JournalDatabase.open(settings, TestJournals.singleNode("c1"));
        var frozen = journal.reads().getConnection();
        var next = journal.reads().getConnection()) {
      frozen.setAutoCommit(false);
      assertThat(insertFirstEvent(frozen, "frozen")).isEqualTo(1);
      assertThat(insertFirstEvent(next, "next"))
          .as("after the frozen transaction has timed out")
          .isEqualTo(1);
      assertThatThrownBy(frozen::commit).isInstanceOf(SQLException.class);
    }
  }

  @Test
  void letsOnlyOneOfTwoConcurrentNodesFormCluster() throws Exception {
    var settings = TestJournals.server(POSTGRES.newDatabase(), directory);
    var all = Set.of("c1", "c2", "c3");
    try (var one = JournalDatabase.open(settings, TestJournals.of("c1", all));
        var two = JournalDatabase.open(settings, TestJournals.of("c2", all));
        var connection = one.reads().getConnection();
        var reset = connection.createStatement();
        var threads = Executors.newFixedThreadPool(2)) {
      for (int i = 0; i < 50; i++) {
        var first = threads.submit(one.membership()::claimForming);
        var second = threads.submit(two.membership()::claimForming);
        assertThat(first.get()).isNotEqualTo(second.get());
        reset.execute("UPDATE authority_node SET last_member = NULL");
      }
    }
  }

  private static int insertFirstEvent(Connection connection, String writer) throws SQLException {
    var sql =
        "INSERT INTO event_journal (persistence_id, sequence_number, writer, event_ser_id,"
            + " event_ser_manifest, event_payload) VALUES ('Counter|a', 1, ?, 0, '', '')";
    try (var insert = connection.prepareStatement(sql)) {
      insert.setString(1, writer);
      insert.setQueryTimeout(30);
      return insert.executeUpdate();
    }
  }
}
