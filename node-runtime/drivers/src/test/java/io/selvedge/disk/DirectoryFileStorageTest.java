// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryFileStorageTest extends FileStorageContract {
  @TempDir Path directory;

  @Override
  FileStorage disk() throws IOException {
    return DirectoryFileStorage.at(directory.resolve("records"));
  }

  @Test
  void createsFilesWithOwnerOnlyPermissions() throws IOException {
    try (var disk = disk()) {
      disk.append("log", bytes("one"));
      disk.replace("key", out -> out.write(7));
    }
    for (var name : new String[] {"log", "key"}) {
      assertThat(Files.getPosixFilePermissions(directory.resolve("records").resolve(name)))
          .containsExactlyInAnyOrder(
              PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE);
    }
  }

  @Test
  void restrictsPermissionsOfWorldReadableFileOnRead() throws IOException {
    try (var disk = disk()) {
      disk.append("log", bytes("one"));
      var log = directory.resolve("records").resolve("log");
      Files.setPosixFilePermissions(log, PosixFilePermissions.fromString("rw-r--r--"));
      assertThat(disk.read("log")).isEqualTo(bytes("one"));
      assertThat(Files.getPosixFilePermissions(log))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }
  }

  @Test
  void deletesLeftoverTemporaryFileOnLock() throws IOException {
    var tempFile = directory.resolve("records").resolve(".key.tmp");
    try (var disk = disk()) {
      Files.writeString(tempFile, "ha");
      assertThat(disk.list()).isEmpty();
      disk.lock();
      assertThat(tempFile).doesNotExist();
    }
  }
}
