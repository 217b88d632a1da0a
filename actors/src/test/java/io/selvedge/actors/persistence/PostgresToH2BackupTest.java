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
class PostgresToH2BackupTest extends BackupContract {
  @RegisterExtension static final PostgresExtension POSTGRES = new PostgresExtension();

  @Override
  JournalSettings to(Path directory) {
    return TestJournals.file(directory);
  }

  @Override
  JournalSettings from(Path directory) throws IOException {
    return TestJournals.server(POSTGRES.newDatabase(), Files.createDirectories(directory));
  }

  /** Only one process can open an H2 file, so the export requests the backup from that process. */
  @Test
  void exportsButDoesNotImportWhileAnotherProcessUsesH2() throws Exception {
    var to = to(directory.resolve("to"));
    fill(to, sampleHistory());
    var holder = JournalLockingProcess.fork(directory.resolve("to").resolve("journal"));
    try {
      assertThat(rows(export(to))).hasSize(sampleHistory().size());
      assertThatThrownBy(() -> fill(to, sampleHistory()))
          .isInstanceOfSatisfying(
              JournalException.class, rejected -> assertThat(rejected.isInUse()).isTrue());
    } finally {
      holder.destroyForcibly().waitFor();
    }
    assertThat(rows(export(to)))
        .as("with a stale export socket left by the killed process")
        .hasSize(sampleHistory().size());
  }
}
