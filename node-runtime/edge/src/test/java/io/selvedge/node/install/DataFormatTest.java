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

/**
 * Tests that a release does not modify a data directory that a later release wrote.
 */
class DataFormatTest {
    @TempDir private Path folder;

    @Test
    void aLaterOneIsRefusedAndStays() throws IOException {
        var file = Files.writeString(folder.resolve("format"), (DataFormat.CURRENT + 1) + "\n");
        assertThatThrownBy(() -> DataFormat.require(folder))
                .hasMessageContaining("run the one that wrote it");
        assertThat(file).hasContent(Integer.toString(DataFormat.CURRENT + 1));
    }

    @Test
    void oneThatSaysNothingOrHasRottedIsThisOne() throws IOException {
        DataFormat.require(folder);
        Files.writeString(folder.resolve("format"), "q");
        DataFormat.require(folder);
        assertThat(folder.resolve("format")).hasContent(Integer.toString(DataFormat.CURRENT));
    }
}
