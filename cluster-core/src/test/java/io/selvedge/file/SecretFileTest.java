// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.file;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SecretFileTest {
  @TempDir private Path directory;
  private Path key;

  @BeforeEach
  void write() throws IOException {
    key = directory.resolve("key");
    write("secret\n");
  }

  @Test
  void createsFileAccessibleOnlyToOwner() throws IOException {
    assertThat(Files.getPosixFilePermissions(key))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    assertThat(SecretFile.text(key)).isEqualTo("secret");
  }

  @Test
  void hidesNewContentFromReaderOfOldFile() throws IOException {
    Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-r--r--"));
    try (var reader = Files.newInputStream(key)) {
      write("new");
      assertThat(reader.readAllBytes()).asString().isEqualTo("secret\n");
    }
    assertThat(SecretFile.text(key)).isEqualTo("new");
  }

  @Test
  void replacesSymlinkInsteadOfFollowingIt() throws IOException {
    var linkTarget = Files.writeString(directory.resolve("others"), "theirs");
    Files.delete(key);
    Files.createSymbolicLink(key, linkTarget);
    write("secret");
    assertThat(linkTarget).hasContent("theirs");
    assertThat(SecretFile.text(key)).isEqualTo("secret");
  }

  @Test
  void rejectsLoosePermissionsAndSuggestsChmod() throws IOException {
    for (var mode : new String[] {"rw-r-----", "rw----r--", "rw--w----"}) {
      Files.setPosixFilePermissions(key, PosixFilePermissions.fromString(mode));
      assertThatThrownBy(() -> SecretFile.text(key)).hasMessageEndingWith("chmod 600 " + key);
    }
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    assertThatThrownBy(() -> SecretFile.requirePrivate(directory))
        .hasMessageEndingWith("chmod 700 " + directory);
  }

  @Test
  void rejectsFileOwnedByAnotherUser() throws IOException {
    int currentUid = (int) Files.getAttribute(key, "unix:uid");
    int owner = Math.max(currentUid, 1);
    Files.setAttribute(key, "unix:uid", owner);
    SecretFile.requirePrivate(key, owner);
    assertThatThrownBy(() -> SecretFile.requirePrivate(key, owner + 1))
        .hasMessageEndingWith("chown %d %s".formatted(owner + 1, key));
  }

  @Test
  void rejectsEndlessFile() {
    assertThatThrownBy(() -> SecretFile.text(Path.of("/dev/zero")))
        .hasMessageContaining("/dev/zero exceeds the limit of 65536 bytes");
  }

  private void write(String text) throws IOException {
    try (var channel = SecretFile.create(key)) {
      channel.write(ByteBuffer.wrap(text.getBytes(UTF_8)));
    }
  }
}
