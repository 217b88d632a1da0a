// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CharonLogTest {
  @Test
  void trimsLongLogToItsTailWhileWriterStaysOpen(@TempDir Path directory) throws IOException {
    var settings = new CharonSettings(directory, Path.of("charon"), List.of());
    try (var daemon = Files.newBufferedWriter(settings.log(), CREATE, APPEND)) {
      daemon.append("earlier\n".repeat(CharonLog.MAX_LOG_BYTES / 8)).flush();
      new CharonLog(settings).trim();
      assertThat(settings.log()).hasSize(CharonLog.MAX_LOG_BYTES);

      daemon.append("last\n").flush();
      new CharonLog(settings).trim();
      daemon.append("next\n");
    }

    assertThat(Files.readString(settings.log()))
        .hasSizeLessThan(CharonLog.RETAINED_BYTES + 8)
        .startsWith("earlier\n")
        .endsWith("last\nnext\n");
  }
}
