// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.postgres.PostgresServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("postgres")
class PostgresToH2BackupTest extends BackupContract {
    @RegisterExtension static final PostgresServer POSTGRES = new PostgresServer();

    @Override
    JournalSettings to(Path folder) {
        return TestJournals.file(folder);
    }

    @Override
    JournalSettings from(Path folder) throws IOException {
        return TestJournals.server(POSTGRES.newDatabase(), Files.createDirectories(folder));
    }

    /**
     * Only one process can open an H2 file, so the export requests the backup from that process.
     */
    @Test
    void aFileIsExportedWhileAnotherProcessHasItAndFilledWhenThatEnded() throws Exception {
        var to = to(folder.resolve("to"));
        fill(to, lived());
        var holder = Holder.fork(folder.resolve("to").resolve("journal"));
        try {
            assertThat(rows(export(to))).hasSize(lived().size());
            assertThatThrownBy(() -> fill(to, lived()))
                    .isInstanceOfSatisfying(
                            JournalException.class,
                            refused -> assertThat(refused.isInUse()).isTrue());
        } finally {
            holder.destroyForcibly().waitFor();
        }
        assertThat(rows(export(to))).as("with a stale export socket left by the killed process").hasSize(lived().size());
    }
}
