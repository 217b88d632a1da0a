// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.selvedge.actors.persistence.CloudNodeCountCheck;
import io.selvedge.actors.persistence.JdbcFileStore;
import io.selvedge.actors.persistence.JdbcStatements;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.authority.files.AuthorityFiles;
import io.selvedge.authority.files.DatabaseSecret;
import io.selvedge.disk.AtomicFile;
import io.selvedge.disk.SecretDirectory;
import io.selvedge.postgres.PostgresExtension;
import io.selvedge.postgres.TestDatabase;
import io.selvedge.testkit.SharesFixture;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

@Tag("postgres")
@SharesFixture("postgres")
class DatabaseMigrationTest {
  @RegisterExtension static final PostgresExtension POSTGRES = new PostgresExtension();

  @TempDir private Path first;
  @TempDir private Path second;
  @TempDir private Path secret;
  private TestDatabase database;

  @BeforeEach
  void createAuthorityWithEmbeddedJournal() throws Exception {
    database = POSTGRES.newDatabase();
    Files.writeString(
        secret.resolve("uri"),
        "postgresql://%s:wrong@%s:%d/%s"
            .formatted(database.user(), database.host(), database.port(), database.name()));
    Files.writeString(secret.resolve("password"), database.password());
    AtomicFile.writeSecret(first.resolve("authority.key"), "key");
    AtomicFile.writeSecret(second.resolve("authority.key"), "key");
    AtomicFile.writeSecret(first.resolve("ca.key"), "private key of the CA");
    AtomicFile.write(first.resolve("registrations/edge1.properties"), "edge1");
    try (var journal = open(new JournalSettings.H2(first.resolve("journal")), false);
        var connection = journal.reads().getConnection()) {
      JdbcStatements.update(
          connection,
          """
          INSERT INTO event_journal (persistence_id, sequence_number, deleted, writer,
            write_timestamp, adapter_manifest, event_ser_id, event_ser_manifest, event_payload)
          VALUES ('node|edge1', 1, FALSE, 'w', 1, '', 1, 'm', X'01')
          """);
    }
  }

  @Test
  void movesJournalAndEncryptedFilesAndSurvivesTheRemovalOfTheSecret() throws Exception {
    assertThat(migration(first).run(secret)).isNull();
    assertThat(migration(first).run(null)).isNull();

    assertThat(first.resolve("journal/journal.mv.db")).doesNotExist();
    try (var journal = open(DatabaseSecret.in(first).journal(), true);
        var connection = journal.reads().getConnection()) {
      assertThat(
              JdbcStatements.query(
                  connection, "SELECT persistence_id FROM event_journal", row -> row.getString(1)))
          .containsExactly("node|edge1");
    }
    assertThat(AuthorityFiles.of(first).store().read())
        .noneMatch(
            each -> new String(each.content(), StandardCharsets.ISO_8859_1).contains("private"))
        .extracting(JdbcFileStore.Chunk::path)
        .containsExactlyInAnyOrder("ca.key", "registrations/edge1.properties");
  }

  @Test
  void successorHasEveryAcknowledgedChangeAndPredecessorCannotWrite() throws Exception {
    assertThat(migration(first).run(secret)).isNull();
    assertThat(migration(second).run(secret)).isNull();
    AuthorityFiles.of(first).store().claim();
    AtomicFile.write(first.resolve("log"), "old");
    AtomicFile.write(first.resolve("log"), "a");
    AtomicFile.append(first.resolve("log"), "b");
    AtomicFile.delete(first.resolve("registrations/edge1.properties"));
    var rollover = SecretDirectory.begin(first.resolve("rollover"));
    rollover.put("next.key", "next");
    rollover.finish();

    AuthorityFiles.of(second).store().claim();
    assertThatIOException()
        .isThrownBy(() -> AtomicFile.write(first.resolve("log"), "late"))
        .withMessageContaining("not the active authority");
    assertThatIOException().isThrownBy(() -> AtomicFile.delete(first.resolve("ca.key")));
    AuthorityFiles.of(second).download();

    assertThat(first.resolve("log")).hasContent("ab");
    assertThat(second.resolve("log")).hasContent("ab");
    assertThat(second.resolve("ca.key")).hasContent("private key of the CA");
    assertThat(second.resolve("rollover/next.key")).hasContent("next");
    assertThat(second.resolve("registrations/edge1.properties")).doesNotExist();
  }

  @Test
  void readsFilesOfThePreviousKeyOnlyWhileTheKeyIsReplaced() throws Exception {
    assertThat(migration(first).run(secret)).isNull();
    assertThat(migration(second).run(secret)).isNull();
    var files = AuthorityFiles.of(first);
    files.store().claim();
    Files.move(first.resolve("authority.key"), first.resolve(".previous.key"));
    AtomicFile.writeSecret(first.resolve("authority.key"), "new");
    AtomicFile.write(first.resolve("log"), "encrypted with the new key");
    files.download();

    Files.move(first.resolve(".previous.key"), first.resolve(".saved"));
    assertThatIOException().isThrownBy(files::download).withMessageContaining("another key");
    files.upload();
    files.download();

    assertThat(first.resolve("ca.key")).hasContent("private key of the CA");
    assertThatIOException()
        .isThrownBy(AuthorityFiles.of(second)::download)
        .withMessageContaining("another key");
  }

  @Test
  void keepsEmbeddedJournalUntilTheSecretIsRight() throws Exception {
    Files.delete(secret.resolve("password"));
    assertThat(migration(first).run(secret))
        .contains("rejected the login", "in the Secret")
        .doesNotContain("wrong");
    assertThat(AuthorityFiles.isShared(first)).isFalse();

    Files.writeString(secret.resolve("password"), database.password());
    assertThat(migration(first).run(secret)).isNull();
  }

  @Test
  void keepsLocalFilesIfTheDatabaseIsEmptyOrHasAnotherKey() throws Exception {
    assertThat(migration(first).run(secret)).isNull();
    AtomicFile.writeSecret(second.resolve("authority.key"), "other");
    assertThatIOException()
        .isThrownBy(() -> migration(second).run(secret))
        .withMessageContaining("another key");

    AuthorityFiles.of(first).store().replace(List.of());
    assertThatIOException()
        .isThrownBy(() -> migration(first).run(secret))
        .withMessageContaining("selvedge restore");
    assertThat(first.resolve("ca.key")).exists();
  }

  @Test
  void checkRejectsTheDatabaseOfAnotherFabric() throws Exception {
    var store = new JdbcFileStore(DatabaseSecret.in(second).copyFrom(secret).journal(), "");
    store.check("shanghai");
    assertThat(migration(first).run(secret)).isNull();

    store.check("beijing");
    assertThatIOException()
        .isThrownBy(() -> store.check("shanghai"))
        .withMessageContaining("another fabric");
  }

  private DatabaseMigration migration(Path directory) {
    return new DatabaseMigration(directory, "beijing", directory.equals(first) ? "a" : "b");
  }

  private static JournalDatabase open(JournalSettings settings, boolean elastic) throws Exception {
    return JournalDatabase.open(
        settings, new CloudNodeCountCheck("beijing", "a", new TreeSet<>(Set.of("a")), elastic));
  }
}
