// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectorySnapshotTest {
  @TempDir Path directory;
  private final Map<Object, byte[]> cache = new HashMap<>();

  @Test
  void reusesOnlyTheContentOfOldAndUnchangedFiles() throws IOException {
    var file = Files.writeString(directory.resolve("file"), "1");
    var modified = Files.getLastModifiedTime(file);
    assertThat(read().files().get("file")).isNotSameAs(read().files().get("file"));
    await()
        .untilAsserted(
            () -> assertThat(read().files().get("file")).isSameAs(read().files().get("file")));

    Files.setLastModifiedTime(Files.writeString(file, "2"), modified);

    assertThat(read().text("file")).isEqualTo("2");
  }

  private DirectorySnapshot.Complete read() {
    return (DirectorySnapshot.Complete) DirectorySnapshot.of(directory, _ -> true, cache);
  }
}
