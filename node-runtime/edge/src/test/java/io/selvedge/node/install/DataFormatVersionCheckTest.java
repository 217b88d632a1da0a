// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a release does not modify a data directory that a later release wrote. */
class DataFormatVersionCheckTest {
    @TempDir private Path directory;

    @Test
    void rejectsNewerFormatAndLeavesFileUnchanged() throws IOException {
        var file =
                Files.writeString(
                        directory.resolve("format"), (DataFormatVersionCheck.CURRENT + 1) + "\n");
        assertThatThrownBy(() -> DataFormatVersionCheck.requireSupported(directory))
                .hasMessageContaining("run the release that wrote the directory");
        assertThat(file).hasContent(Integer.toString(DataFormatVersionCheck.CURRENT + 1));
    }

    @Test
    void treatsMissingOrCorruptFormatFileAsCurrent() throws IOException {
        DataFormatVersionCheck.requireSupported(directory);
        Files.writeString(directory.resolve("format"), "q");
        DataFormatVersionCheck.requireSupported(directory);
        assertThat(directory.resolve("format"))
                .hasContent(Integer.toString(DataFormatVersionCheck.CURRENT));
    }
}
