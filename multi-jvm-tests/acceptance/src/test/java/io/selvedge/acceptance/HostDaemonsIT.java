// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static io.selvedge.acceptance.BootedHostLab.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Installs an edge on hosts that run ConnMan or firewalld with the stock configuration, and tests
 * that the fix in its status works, also after a reboot.
 */
@Tag("lab")
class HostDaemonsIT {
  /** ConnMan adds its default route when DHCP has failed on a pod's interface, after 41 s. */
  private static final Duration CONNMAN_DELAY = Duration.ofSeconds(60);

  @TempDir private Path directory;

  @Test
  void namesFixForConnMan() throws IOException {
    try (var lab = up("packages: [connman]")) {
      var fault = awaitFault(lab, "NetworkInterfaceBlacklist");
      assertThat(fault).contains("/etc/connman/main.conf", "restart ConnMan");

      var setting = fault.replaceFirst("(?s).*(NetworkInterfaceBlacklist = \\S+).*", "$1");
      lab.host()
          .shell(
              "sed -i '/^\\[General]/a %s' /etc/connman/main.conf; sync; systemctl restart connman"
                  .formatted(setting));

      assertWorksAlsoAfterReboot(lab);
      try (var pinger = lab.fabric().ping("edge1", "edge2")) {
        Await.sleep(CONNMAN_DELAY);
        lab.fabric().assertNothingLost(List.of(pinger));
      }
      assertThat(lab.status().faults()).isEmpty();
    }
  }

  /** Since Debian 13, only firewalld itself may change its table. */
  @Test
  void namesFixForFirewalld() throws IOException {
    try (var lab = up("release: trixie, packages: [firewalld]")) {
      var fault = awaitFault(lab, "(firewalld) blocks");

      lab.host().shell(fault.split("; run: ", 2)[1] + "; sync");

      assertWorksAlsoAfterReboot(lab);
      assertThat(lab.host().shell("firewall-cmd --state")).startsWith("running");
    }
  }

  private BootedHostLab up(String fields) throws IOException {
    return BootedHostLab.up("daemons", directory, "host: container, " + fields, _ -> {});
  }

  private static String awaitFault(BootedHostLab lab, String text) {
    var found = new String[] {""};
    assertThat(
            Await.until(
                TIMEOUT.plus(CONNMAN_DELAY),
                () -> {
                  var faults = lab.status().faults().values().stream();
                  found[0] = faults.filter(each -> each.contains(text)).findFirst().orElse("");
                  return !found[0].isEmpty();
                }))
        .as(lab.fabric()::diagnostics)
        .isTrue();
    lab.fabric().logMeasurement(found[0]);
    return found[0];
  }

  private static void assertWorksAlsoAfterReboot(BootedHostLab lab) {
    lab.awaitDirectTunnel();
    lab.powerCycle();
    lab.awaitDirectTunnel();
    assertThat(lab.status().faults()).isEmpty();
    lab.fabric().assertNoClearText();
  }
}
