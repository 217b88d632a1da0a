// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.sim.link.LinkProfile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Tests an edge on Debian's kernel, with kernel ESP and AppArmor, in an emulator. */
@Tag("lab")
@ResourceLock("large-lab")
class KernelEspHostIT {
  private static BootedHostLab lab;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    lab = BootedHostLab.up("kernelesp", directory, "host: qemu", _ -> {});
  }

  @AfterAll
  static void stop() {
    lab.close();
  }

  @BeforeEach
  void awaitDirectTunnel() {
    lab.awaitDirectTunnel();
  }

  @AfterEach
  void assertNoClearText() {
    lab.fabric().assertNoClearText();
  }

  @Test
  void usesKernelEspAlsoAfterPowerLoss() {
    assertThat(lab.status().document()).containsEntry("esp", "kernel");

    lab.powerCycle();

    lab.awaitDirectTunnel();
    assertThat(lab.status().document()).containsEntry("esp", "kernel");
    assertThat(lab.host().shell("ip xfrm state")).contains("dst 10.99.1.2", "dst 10.99.2.2");
  }

  @Test
  void listsSasWithSwanctlUnderAppArmor() {
    assertThat(lab.host().shell("cat /sys/kernel/security/apparmor/profiles"))
        .contains("swanctl (enforce)");

    assertThat(lab.host().shell("selvedge swanctl -- --list-sas")).contains("ESTABLISHED");

    assertThat(lab.host().shell("dmesg")).doesNotContainPattern("apparmor=\"(DENIED|ALLOWED)\"");
  }

  /** About 100 packets overtake each other, which exceeds strongSwan's default replay window. */
  @Test
  void acceptsReorderedPacketsAndDropsDuplicates() {
    // If a ping starts with a batch of requests, conntrack drops all but the first (insert_failed).
    lab.host().shell("sysctl net.core.gro_normal_batch=1");
    long before = replayDrops();
    try {
      assertThat(pingOver("delay=1s reorder=25%")).contains("400/400/0%");
      assertThat(replayDrops()).isEqualTo(before);

      assertThat(pingOver("duplicate=25%")).contains("400/400/0%").doesNotContain("duplicate");
      assertThat(replayDrops()).isGreaterThan(before);
    } finally {
      lab.fabric().lab().links().shape("plant", LinkProfile.NONE);
    }
  }

  private static String pingOver(String profile) {
    var fabric = lab.fabric();
    fabric.lab().links().shape("plant", LinkProfile.parse(profile));
    var pod = fabric.lab().podAddress("edge1-a");
    return fabric.lab().netns("edge2-a").run("fping", "-qc400", "-p10", "-t5000", pod).err();
  }

  private static long replayDrops() {
    var statistics = lab.host().shell("cat /proc/net/xfrm_stat");
    var counter = Pattern.compile("XfrmInStateSeqError\\s+(\\d+)").matcher(statistics);
    return Long.parseLong(counter.results().findFirst().orElseThrow().group(1));
  }
}
