// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.backup;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BackupReaderTest {
  @Test
  void rejectsOutOfRangeNumberAsCorrupt() {
    var text = new ByteArrayInputStream("[1E99999999999]\n".getBytes(StandardCharsets.UTF_8));

    assertThatThrownBy(() -> new BackupReader("backup", text))
        .isInstanceOf(BackupException.class)
        .hasMessageContaining("corrupt at line 1");
  }

  @ParameterizedTest
  @ValueSource(ints = {BackupWriter.VERSION - 1, BackupWriter.VERSION + 1})
  void rejectsAnotherFormatVersion(int version) {
    var line = "{\"%s\":%d}\n".formatted(BackupWriter.FORMAT, version);
    var text = new ByteArrayInputStream(line.getBytes(StandardCharsets.UTF_8));
    assertThatThrownBy(() -> new BackupReader("b.jsonl", text))
        .isInstanceOf(BackupException.class)
        .hasMessageContainingAll(
            "b.jsonl has format version " + version, "use the build that created the backup");
  }
}
