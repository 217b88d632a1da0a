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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a build does not modify a data directory that has another format. */
class DataFormatVersionCheckTest {
  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(ints = {DataFormatVersionCheck.CURRENT - 1, DataFormatVersionCheck.CURRENT + 1})
  void rejectsAnotherFormatAndLeavesFileUnchanged(int format) throws IOException {
    var file = Files.writeString(directory.resolve("format"), format + "\n");
    assertThatThrownBy(() -> DataFormatVersionCheck.requireSupported(directory))
        .hasMessageContainingAll(
            directory + " has data format " + format,
            "run the build that wrote the directory, or move the directory away");
    assertThat(file).hasContent(Integer.toString(format));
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
