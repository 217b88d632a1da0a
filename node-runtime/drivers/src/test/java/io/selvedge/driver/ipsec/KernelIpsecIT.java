// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** Runs the charon contract with kernel ESP. */
@EnabledIf(
    value = "kernelSupportsEsp",
    disabledReason = "this kernel has no ESP; deploy/validation/debian-kernel.sh runs it in QEMU")
@Tag("kernel")
class KernelIpsecIT extends CharonSupervisorContract {
  /**
   * Returns whether the kernel supports ESP. The check is deliberately independent of the product's
   * own detection.
   */
  static boolean kernelSupportsEsp() throws IOException {
    try (var scratch = CharonNamespace.create("scratch")) {
      return scratch
          .exec(
              "ip link add x type xfrm if_id 1 && ip xfrm state add src 192.0.2.1 dst 192.0.2.2"
                  + " proto esp spi 1 enc cipher_null '' && echo possible; true",
              "sh")
          .contains("possible");
    }
  }

  @Override
  EspBackend esp() {
    return EspBackend.KERNEL;
  }

  @Test
  void removesStateOfKilledDaemonAndKeepsForeignPolicy() throws IOException {
    leftNamespace.ip("xfrm", "policy", "add", "dst", "198.51.100.0/24", "dir", "out", "if_id", "7");
    connect();
    killLeftDaemon();
    assertThat(leftNamespace.ip("xfrm", "state", "list")).contains("10.9.0.2");

    leftCharon.ensureRunning();

    assertThat(leftNamespace.ip("xfrm", "state", "list")).doesNotContain("10.9.0.2");
    assertThat(leftNamespace.ip("xfrm", "policy", "list", "nosock"))
        .contains("198.51.100.0/24")
        .doesNotContain("10.50.");
    leftCharon.stop();
    assertThat(leftNamespace.ip("xfrm", "state", "list")).isBlank();
    assertThat(leftNamespace.ip("link", "show")).doesNotContain("ipsec0");
  }

  @Test
  void recreatesDeletedXfrmDevice() throws IOException {
    leftNamespace.ip("link", "delete", "ipsec0");

    assertThat(leftCharon.ensureRunning()).isTrue();
    assertThat(leftNamespace.ip("-d", "link", "show", "ipsec0")).contains("xfrm", "UP");
  }

  @Test
  void replacesDaemonAfterXfrmFlush() throws IOException {
    for (var xfrmObject : List.of("state", "policy")) {
      assertThat(left().observe()).isEmpty();
      apply(left(), LEFT_KEY.publicKey(), leftToRight());
      leftNamespace.ip("xfrm", xfrmObject, "flush");
    }
    assertThat(left().observe()).isEmpty();
  }
}
