// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.directory;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryListingTest {
  private static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");

  @TempDir private Path directory;

  /**
   * Otherwise the file would be reread every second until the clock reaches its modification time.
   */
  @Test
  void treatsFileWithFarFutureTimestampAsUnchanged() throws IOException {
    assertThat(isRecentlyChanged(NOW)).isTrue();
    assertThat(isRecentlyChanged(NOW.plusSeconds(2)))
        .as("a file server's clock may be slightly ahead")
        .isTrue();
    assertThat(isRecentlyChanged(NOW.minus(Duration.ofHours(1)))).isFalse();
    assertThat(isRecentlyChanged(NOW.plus(Duration.ofDays(365)))).isFalse();
  }

  private boolean isRecentlyChanged(Instant written) throws IOException {
    var file = directory.resolve("all.yaml");
    Files.writeString(file, "kind: Fabric");
    Files.setLastModifiedTime(file, FileTime.from(written));
    Files.setLastModifiedTime(directory, FileTime.from(Instant.EPOCH));
    return DirectoryListing.of(directory, _ -> true).changedWithin(Duration.ofSeconds(1), NOW);
  }
}
