// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.model.RecordVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RecordVersionReservationFileTest {
  @TempDir private Path directory = Path.of("");

  @Test
  void startsAtFirstVersion() throws IOException {
    assertThat(open().reserved()).isEqualTo(RecordVersionReservationFile.FIRST);
  }

  @Test
  void persistsReservedVersion() throws IOException {
    open().reserve(new RecordVersion(3, 64));
    assertThat(open().reserved()).isEqualTo(new RecordVersion(3, 64));
  }

  @Test
  void rejectsCorruptFileWithRecoveryHint() throws IOException {
    Files.writeString(directory.resolve("sequence"), "x");
    assertThatThrownBy(this::open).hasMessageContaining("write a version to it that is higher");
  }

  private RecordVersionReservationFile open() throws IOException {
    return RecordVersionReservationFile.open(directory.resolve("sequence"));
  }
}
