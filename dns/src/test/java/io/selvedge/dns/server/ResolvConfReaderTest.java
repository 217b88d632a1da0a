// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests reading the host's resolv.conf from a process that has another root directory. */
class ResolvConfReaderTest {
  private static final Path FILE = Path.of("/etc/resolv.conf");

  @TempDir private Path root = Path.of("");

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/run/manager/resolv.conf",
        "../run/manager/resolv.conf",
        "../../.././run/manager/resolv.conf",
        "/var/run/manager/resolv.conf",
        "/var/run/../run/manager/resolv.conf"
      })
  void followsLinksInsideHostRootAndSeesReplacedFile(String target) throws IOException {
    var file = Files.createDirectories(root.resolve("run/manager")).resolve("resolv.conf");
    link("var/run", "/run");
    link("etc/resolv.conf", target);
    for (var server : new String[] {"192.0.2.1", "192.0.2.2"}) {
      var next = Files.writeString(root.resolve("next"), "nameserver " + server);
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);

      assertThat(ResolvConfReader.read(root, FILE)).containsExactly(ResolvConfReader.parse(server));
    }
  }

  @Test
  void returnsNullForLinkLoop() throws IOException {
    link("etc/resolv.conf", "/etc/resolv.conf");

    assertThat(ResolvConfReader.read(root, FILE)).isNull();
  }

  private void link(String name, String target) throws IOException {
    var link = root.resolve(name);
    Files.createDirectories(link.getParent());
    Files.createSymbolicLink(link, Path.of(target));
  }
}
