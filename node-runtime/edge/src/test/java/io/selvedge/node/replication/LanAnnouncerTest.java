// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.file.SecretFile;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.pki.IkeKeys;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.DatagramChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LanAnnouncerTest {
  /** A port below the ephemeral range, so that no socket of another test can get it. */
  private static final int PORT = 26_313;

  @TempDir private Path directory;

  @Test
  void reopensClosedSocket() throws IOException {
    var settings =
        Files.writeString(
            directory.resolve("node.conf"),
            "selvedge.node { name = a, data-dir = /d, enrollment = /e, lan.port = %d }"
                .formatted(PORT));
    var fabric = new SmallFabric("127.0.89.0/24", 2);
    var lan = new LanAnnouncer(NodeSettings.load(settings), fabric.identity(1, ikeKey()), _ -> {});
    try {
      lan.updateView(fabric.view());
      lan.refresh();
      assertThat(isOpen()).isTrue();
      lan.close();
      await().until(() -> !isOpen());
      lan.refresh();
      assertThat(isOpen()).isTrue();
    } finally {
      lan.close();
    }
  }

  private Path ikeKey() throws IOException {
    var file = directory.resolve("ike.key");
    try (var channel = SecretFile.create(file)) {
      var pem = IkeKeys.generate(new SecureRandom()).toPem();
      channel.write(US_ASCII.encode(pem));
    }
    return file;
  }

  private static boolean isOpen() throws IOException {
    try (var other = DatagramChannel.open(StandardProtocolFamily.INET)) {
      other.bind(new InetSocketAddress("239.255.83.86", PORT));
      return false;
    } catch (BindException taken) {
      return true;
    }
  }
}
