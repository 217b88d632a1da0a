// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.directory;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectorySnapshotTest {
  @TempDir Path directory;
  private final Map<Object, byte[]> cache = new HashMap<>();

  @Test
  void reusesOnlyTheContentOfOldAndUnchangedFiles() throws IOException {
    var old = Files.writeString(directory.resolve("old"), "1");
    Files.setLastModifiedTime(old, FileTime.from(Instant.now().minusSeconds(60)));
    var fresh = Files.writeString(directory.resolve("fresh"), "1");
    var future = FileTime.from(Instant.now().plusSeconds(600));
    Files.setLastModifiedTime(fresh, future);
    var first = read();

    Files.setLastModifiedTime(Files.writeString(fresh, "2"), future);
    var second = read();
    assertThat(second.files().get("old")).isSameAs(first.files().get("old"));
    assertThat(second.text("fresh")).isEqualTo("2");

    Files.writeString(old, "3");
    assertThat(read().text("old")).isEqualTo("3");
  }

  private DirectorySnapshot.Complete read() {
    return (DirectorySnapshot.Complete) DirectorySnapshot.of(directory, _ -> true, cache);
  }
}
