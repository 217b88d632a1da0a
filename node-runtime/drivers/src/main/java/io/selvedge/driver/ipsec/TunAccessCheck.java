// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Checks access to {@code /dev/net/tun}, which userspace ESP requires. */
final class TunAccessCheck {
  private static final Path DEVICE_NODE = Path.of("/dev/net/tun");

  private TunAccessCheck() {}

  /** Creates the TUN device node if it is missing, and verifies that it can be opened. */
  static void require() throws IOException {
    if (!Files.exists(DEVICE_NODE)) {
      Files.createDirectories(DEVICE_NODE.getParent());
      createNode();
    }
    try (var tun =
        FileChannel.open(DEVICE_NODE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      assert tun.isOpen();
    } catch (IOException failure) {
      throw new IOException(
          "failed to open %s (%s); run 'modprobe tun', or give the container access to the device"
              .formatted(DEVICE_NODE, failure.getMessage()),
          failure);
    }
  }

  private static void createNode() throws IOException {
    var mknod =
        new ProcessBuilder("mknod", "-m", "600", DEVICE_NODE.toString(), "c", "10", "200")
            .redirectErrorStream(true)
            .start();
    String output =
        new String(mknod.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    try {
      if (mknod.waitFor() != 0) {
        throw new IOException(
            "%s does not exist and cannot be created (%s); give the container access to the device"
                .formatted(DEVICE_NODE, output));
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while creating " + DEVICE_NODE, stopped);
    }
  }
}
