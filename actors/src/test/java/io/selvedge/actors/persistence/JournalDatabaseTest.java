// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import static io.selvedge.actors.persistence.TestJournals.singleNode;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.actors.backup.BackupHeader;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.postgres.PostgresExtension;
import io.selvedge.postgres.TestDatabase;
import io.selvedge.testkit.SharesFixture;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests which nodes may open a journal, and the error messages when opening is rejected. */
@Tag("postgres")
@SharesFixture("postgres")
class JournalDatabaseTest {
  private static final Set<String> THREE_NODES = Set.of("c1", "c2", "c3");

  @RegisterExtension static final PostgresExtension POSTGRES = new PostgresExtension();

  @TempDir private Path directory;

  @Test
  void rejectsSecondProcessOnH2() throws Exception {
    var holder = JournalLockingProcess.fork(directory.resolve("journal"));
    try {
      assertRejected(
          TestJournals.file(directory),
          singleNode("c1"),
          "h2:" + directory.resolve("journal") + " is in use by another process",
          "share the journal among three or more cloud nodes");
    } finally {
      holder.destroy();
      holder.waitFor();
    }
    JournalDatabase.open(TestJournals.file(directory), singleNode("c1")).close();
  }

  @Test
  void rejectsH2WithSeveralCloudNodes() {
    assertRejected(
        TestJournals.file(directory),
        TestJournals.of("c1", THREE_NODES),
        "supports only one cloud node, but there are 3 (c1, c2, c3)",
        "postgresql://");
    assertThat(directory.resolve("journal")).doesNotExist();
  }

  @Test
  void rejectsExactlyTwoCloudNodes() throws Exception {
    assertRejected(
        server(POSTGRES.newDatabase()),
        TestJournals.of("c1", Set.of("c1", "c2")),
        "cannot run on exactly two cloud nodes (c1, c2)",
        "declare one cloud node, or at least three");
  }

  @Test
  void rejectsMixOfSingleNodeAndClusteredUse() throws Exception {
    var settings = server(POSTGRES.newDatabase());
    try (var first = JournalDatabase.open(settings, TestJournals.of("c1", THREE_NODES));
        var second = JournalDatabase.open(settings, TestJournals.of("c2", THREE_NODES))) {
      assertThat(first).hasToString(second.toString());
      assertRejected(settings, singleNode("c9"), "in use by c1 and c2", "declare at least three");
    }
    try (var _ = JournalDatabase.open(settings, singleNode("c9"))) {
      assertRejected(
          settings, singleNode("c8"), "in use by", "but c8 is configured as the only cloud node");
      assertRejected(
          settings,
          TestJournals.of("c1", THREE_NODES),
          "locked by c9, which runs as the only cloud node");
    }
  }

  @Test
  void rejectsDatabaseOfAnotherFabric() throws Exception {
    var settings = server(POSTGRES.newDatabase());
    JournalDatabase.open(settings, singleNode("c1")).close();
    assertRejected(
        settings,
        new CloudNodeCountCheck("fabric-2", "c1", new TreeSet<>(Set.of("c1"))),
        "belongs to fabric 'fabric-1', not to 'fabric-2'");
  }

  @Test
  void rejectsGroupReadableOrMissingPasswordFile() throws Exception {
    var settings = server(POSTGRES.newDatabase());
    var password = directory.resolve("password");
    Files.setPosixFilePermissions(password, PosixFilePermissions.fromString("rw-r-----"));
    assertRejected(settings, singleNode("c1"), "password-file", "chmod 600 " + password);
    Files.delete(password);
    assertRejected(settings, singleNode("c1"), "cannot read password file " + password);
  }

  @Test
  void namesWrongSettingWhenConnectionFails() throws Exception {
    var database = POSTGRES.newDatabase();
    assertRejected(
        server(new TestDatabase("127.0.0.1", 1, "d", "u", "p")),
        singleNode("c1"),
        "selvedge.node.authority.journal: cannot connect to postgresql://127.0.0.1:1/d",
        "correct the host and port");
    assertRejected(
        server(renamed(database, "nowhere", database.password())),
        singleNode("c1"),
        "has no database 'nowhere'",
        "createdb -O selvedge nowhere");
    assertRejected(
        server(renamed(database, database.name(), "wrong")),
        singleNode("c1"),
        "rejected the login of user 'selvedge'",
        "selvedge.node.authority.password-file");
    assertRejected(
        JournalSettings.parse(database.url(), "", directory), singleNode("c1"), "password-file");
  }

  @Test
  void rejectsDatabaseWithForeignTables() throws Exception {
    var database = POSTGRES.newDatabase();
    execute(database, "CREATE TABLE theirs (x INT)");
    assertRejected(server(database), singleNode("c1"), "contains unrelated tables");
    execute(database, "DROP TABLE theirs");
    JournalDatabase.open(server(database), singleNode("c1")).close();
  }

  @Test
  void acceptsNewerSchemaButRejectsChecksumMismatch() throws Exception {
    var database = POSTGRES.newDatabase();
    JournalDatabase.open(server(database), singleNode("c1")).close();
    execute(
        database,
        """
        INSERT INTO schema_history
          SELECT installed_rank + 1000, '1000', 'later', type, 'V1000__later.sql', 7,
            installed_by, installed_on, 1, true
          FROM schema_history WHERE version = '1'
        """);
    JournalDatabase.open(server(database), singleNode("c1")).close();
    execute(database, "UPDATE schema_history SET checksum = 8 WHERE version = '1'");
    assertRejected(server(database), singleNode("c1"), "has a schema that this build cannot use");
  }

  @Test
  void refusesToOpenOrExportJournalWithAnotherSchema() throws Exception {
    var scripts = Files.createDirectory(directory.resolve("scripts"));
    Files.writeString(scripts.resolve("V1__journal.sql"), "CREATE TABLE event_journal (x INT)");
    Files.writeString(scripts.resolve("V2__audit.sql"), "CREATE TABLE history (x INT)");
    var key = RecordPublicKey.ofHex("11".repeat(32));
    var header = new BackupHeader("fabric-1", key, key, Instant.EPOCH, null, new TreeMap<>());
    for (var settings : List.of(TestJournals.file(directory), server(POSTGRES.newDatabase()))) {
      var source = JournalDataSource.of(settings);
      Flyway.configure()
          .dataSource(source.url(), source.user(), source.password())
          .locations("filesystem:" + scripts)
          .table("schema_history")
          .load()
          .migrate();
      var message =
          settings
              + " has a schema that this build cannot use: run the build that created it, or"
              + " restore a backup into an empty database";

      assertRejected(settings, singleNode("c1"), message);
      assertThatThrownBy(
              () -> JournalBackups.export(settings, header, OutputStream.nullOutputStream()))
          .hasMessageContaining(message);
    }
  }

  private JournalSettings server(TestDatabase database) throws IOException {
    return TestJournals.server(database, directory);
  }

  private static TestDatabase renamed(TestDatabase like, String name, String password) {
    return new TestDatabase(like.host(), like.port(), name, like.user(), password);
  }

  private static void execute(TestDatabase database, String sql) throws SQLException {
    try (var connection =
            DriverManager.getConnection(database.jdbcUrl(), database.user(), database.password());
        var statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private static void assertRejected(
      JournalSettings settings, CloudNodeCountCheck modeCheck, String... expectedTexts) {
    assertThatThrownBy(() -> JournalDatabase.open(settings, modeCheck).close())
        .isInstanceOf(JournalException.class)
        .message()
        .contains(expectedTexts)
        .hasLineCount(1);
  }
}
