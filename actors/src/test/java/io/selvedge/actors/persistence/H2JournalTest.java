// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.persistence.jdbc.db.SlickExtension;
import akka.persistence.jdbc.db.SlickExtensionImpl;
import akka.persistence.jdbc.query.javadsl.JdbcReadJournal;
import akka.persistence.query.Offset;
import akka.persistence.query.PersistenceQuery;
import com.typesafe.config.ConfigFactory;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class H2JournalTest extends JournalDatabaseContract {
  @Override
  JournalSettings settings(Path directory) {
    return TestJournals.file(directory);
  }

  @Test
  void keepsCommittedDataWhenProcessIsKilled(@TempDir Path directory) throws Exception {
    var holder = JournalLockingProcess.fork(directory.resolve("journal"));
    holder.destroyForcibly().waitFor();
    try (var journal = open(directory);
        var connection = journal.reads().getConnection();
        var statement = connection.createStatement();
        var rows = statement.executeQuery("SELECT node FROM authority_node ORDER BY node")) {
      rows.next();
      assertThat(rows.getString(1)).isEqualTo("c1");
      assertThat(rows.next()).as("the killed process had registered itself").isTrue();
      assertThat(rows.getString(1)).isEqualTo("other");
    }
  }

  /** H2 closes its file in this way after a write fails because the disk is full. */
  @Test
  void reportsFileThatH2ClosedUnexpectedly(@TempDir Path directory) throws Exception {
    var journal = open(directory);
    try (journal;
        var connection = JournalDataSource.of(settings(directory)).connect()) {
      assertThat(journal.closedFile()).isNull();
      connection.createStatement().execute("SHUTDOWN IMMEDIATELY");
      assertThat(journal.closedFile()).startsWith(directory);
    }
    assertThat(journal.closedFile()).as("after the journal was closed normally").isNull();
  }

  @Test
  void releasesLocksOfOpenTransactionWhenPoolCloses(@TempDir Path directory) throws Exception {
    var insert = "INSERT INTO written VALUES ('it')";
    try (var journal = open(directory);
        var connection = journal.reads().getConnection();
        var statement = connection.createStatement()) {
      statement.execute("CREATE TABLE written (what VARCHAR(10) PRIMARY KEY)");
      try (var other = open(directory)) {
        var borrowed = other.reads().getConnection();
        borrowed.setAutoCommit(false);
        borrowed.createStatement().execute(insert);
      }

      assertThat(statement.executeUpdate(insert)).isEqualTo(1);
    }
  }

  /**
   * The threads of a connection pool are interrupted in this way when an actor system terminates
   * during a write.
   */
  @Test
  void staysUsableAfterWriterIsInterrupted(@TempDir Path directory) throws Exception {
    try (var journal = open(directory);
        var other = journal.reads().getConnection();
        var reader = other.createStatement()) {
      reader.execute("CREATE TABLE written (what VARCHAR(10))");
      var writer = Thread.ofPlatform().start(() -> writeInterrupted(journal.reads()));
      writer.join();

      reader.execute("INSERT INTO written VALUES ('after')");
      try (var rows = reader.executeQuery("SELECT COUNT(*) FROM written")) {
        rows.next();
        assertThat(rows.getInt(1)).isEqualTo(2);
      }
    }
  }

  /**
   * Without a range condition on the tag table, an authority with 10,000 services spends half a CPU
   * core on empty polls.
   */
  @Test
  void pollsForNewEventsWithoutScanningOldTags(@TempDir Path directory) throws Exception {
    try (var journal = open(directory);
        var connection = journal.reads().getConnection();
        var statement = connection.createStatement()) {
      statement.execute("SET QUERY_STATISTICS TRUE");
      var kit = testKit(journal);
      try {
        PersistenceQuery.get(kit.system())
            .getReadJournalFor(JdbcReadJournal.class, JdbcReadJournal.Identifier())
            .currentEventsByTag("any", Offset.noOffset())
            .run(kit.system())
            .toCompletableFuture()
            .get();
      } finally {
        kit.shutdownTestKit();
      }
      try (var rows =
          statement.executeQuery(
              "SELECT SQL_STATEMENT FROM INFORMATION_SCHEMA.QUERY_STATISTICS WHERE SQL_STATEMENT"
                  + " LIKE 'select%event_tag%'")) {
        assertThat(rows.next()).isTrue();
        assertThat(rows.getString(1)).contains("\"event_id\" > ?", "\"event_id\" <= ?");
      }
    }
  }

  /** Slick loses a task that starts a thread while all of its connections are in use. */
  @Test
  void startsNoDatabaseThreadForATask(@TempDir Path directory) throws Exception {
    try (var journal = open(directory)) {
      var kit = testKit(journal);
      try {
        var config = kit.system().settings().config().getConfig("jdbc-journal");
        var database =
            ((SlickExtensionImpl) SlickExtension.get(kit.system())).database(config).database();
        var threads = Thread.getAllStackTraces().keySet();

        var thread =
            CompletableFuture.supplyAsync(
                Thread::currentThread, database.executor().executionContext()::execute);

        assertThat(thread.get()).isIn(threads);
      } finally {
        kit.shutdownTestKit();
      }
    }
  }

  private static ActorTestKit testKit(JournalDatabase journal) {
    return ActorTestKit.create(
        journal
            .settings()
            .withFallback(ConfigFactory.parseString("akka.actor.provider = local"))
            .withFallback(ConfigFactory.load()));
  }

  /** Every write is synced, so each additional write would delay all entities. */
  @Test
  void writesATransactionOfManyEventsAtOnce(@TempDir Path directory) throws Exception {
    try (var journal = open(directory);
        var connection = journal.reads().getConnection();
        var statement = connection.createStatement()) {
      long before = setting(connection, "info.FILE_WRITE");

      statement.execute(
          """
          INSERT INTO event_journal (persistence_id, sequence_number, writer,
            event_ser_id, event_ser_manifest, event_payload)
          SELECT 'node', X, 'writer', 1, 'event', STRINGTOUTF8(REPEAT('x', 4000))
          FROM SYSTEM_RANGE(1, 400)
          """);

      assertThat(setting(connection, "info.FILE_WRITE") - before).isLessThan(8);
      assertThat(setting(connection, "MAX_LENGTH_INPLACE_LOB")).isGreaterThan(4000);
    }
  }

  /** A projection would skip an event whose ordering number is not higher than its offset. */
  @Test
  void ordersNewEventsLastAfterACrash(@TempDir Path directory) throws Exception {
    var source = JournalDataSource.of(settings(directory));
    JournalSchema.migrate(source);
    long last = 0;
    for (int run = 0; run < 3; run++) {

      try (var connection = source.connect()) {
        for (int event = 0; event < 40; event++) {
          JdbcStatements.update(
              connection,
              "INSERT INTO event_journal (persistence_id, sequence_number, writer,"
                  + " event_ser_id, event_ser_manifest, event_payload)"
                  + " VALUES ('node', ?, 'writer', 1, 'event', ?)",
              ++last,
              new byte[1000]);
        }
        connection.createStatement().execute("SHUTDOWN IMMEDIATELY");
      }
    }
    try (var connection = source.connect()) {
      var sql = "SELECT sequence_number FROM event_journal ORDER BY ordering";
      assertThat(JdbcStatements.query(connection, sql, row -> row.getLong(1)))
          .hasSize(120)
          .isSorted();
    }
  }

  private static long setting(Connection connection, String name) throws SQLException {
    var sql = "SELECT SETTING_VALUE FROM INFORMATION_SCHEMA.SETTINGS WHERE SETTING_NAME = ?";
    return JdbcStatements.query(connection, sql, row -> row.getLong(1), name).getFirst();
  }

  private static JournalDatabase open(Path directory) throws JournalException {
    return JournalDatabase.open(TestJournals.file(directory), TestJournals.singleNode("c1"));
  }

  private static void writeInterrupted(DataSource database) {
    try (var connection = database.getConnection();
        var statement = connection.createStatement()) {
      Thread.currentThread().interrupt();
      statement.execute("INSERT INTO written VALUES ('meanwhile')");
    } catch (SQLException failed) {
      throw new IllegalStateException(failed);
    }
  }
}
