// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BoundedFileReaderTest {
  private static final int SIZE = 100_000;

  @Test
  void rejectsGrowingFileOnlyWhenItExceedsLimit(@TempDir Path directory) throws Exception {
    var file = Files.createFile(directory.resolve("log"));
    var writer = new FutureTask<>(() -> grow(file));
    Thread.ofPlatform().start(writer);
    while (!writer.isDone()) {
      assertThat(BoundedFileReader.read(file, SIZE).length).isLessThanOrEqualTo(SIZE);
    }

    assertThat(BoundedFileReader.read(writer.get(), SIZE)).hasSize(SIZE);
    assertThatThrownBy(() -> BoundedFileReader.read(file, SIZE - 1))
        .hasMessageContaining("exceeds the limit of");
  }

  private static Path grow(Path file) throws IOException {
    try (var out = Files.newOutputStream(file)) {
      for (int i = 0; i < SIZE; i++) {
        out.write(i);
      }
    }
    return file;
  }
}
