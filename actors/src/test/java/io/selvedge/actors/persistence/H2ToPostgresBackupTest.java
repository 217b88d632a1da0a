// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.postgres.PostgresExtension;
import io.selvedge.testkit.SharesFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("postgres")
@SharesFixture("postgres")
class H2ToPostgresBackupTest extends BackupContract {
  @RegisterExtension static final PostgresExtension POSTGRES = new PostgresExtension();

  @Override
  JournalSettings from(Path directory) {
    return TestJournals.file(directory);
  }

  @Override
  JournalSettings to(Path directory) throws IOException {
    return TestJournals.server(POSTGRES.newDatabase(), Files.createDirectories(directory));
  }

  @Test
  void rejectsImportWhileAuthorityIsRunning() throws Exception {
    var to = to(directory.resolve("to"));
    try (var _ = JournalDatabase.open(to, TestJournals.singleNode("c1"))) {
      assertThatThrownBy(() -> fill(to, sampleHistory()))
          .isInstanceOfSatisfying(
              JournalException.class, rejected -> assertThat(rejected.isInUse()).isTrue());
    }
    fill(to, sampleHistory());
    assertThat(rows(export(to))).hasSize(sampleHistory().size());
  }
}
