// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the systemd units that start the boot-time firewall and the node agent. */
class SystemdUnitsTest {
  @TempDir private Path root;

  private Path system() {
    return root.resolve("etc/systemd/system");
  }

  @Test
  void installsFirewallUnitBeforeNetworkAndEnablesAgentUnit() throws IOException {
    write();
    assertThat(Files.readString(system().resolve("sysinit.target.wants/selvedge-filter.service")))
        .contains(
            "Before=sysinit.target network-pre.target",
            "/usr/sbin/nft -f /data/boot.nft || /usr/sbin/nft",
            "hook forward priority -300; policy drop;");
    assertThat(Files.readString(system().resolve("multi-user.target.wants/selvedge.service")))
        .contains("KillMode=process", "WatchdogSec=", "StartupCPUWeight=", "ExecStart=java node");
  }

  @Test
  void rejectsPathWithWhitespace() {
    assertThatThrownBy(() ->
            new SystemdUnits(root)
                .write(Path.of("/my data/boot.nft"), Path.of("/leases"), List.of("java")))
        .hasMessageContaining("/my data/boot.nft");
    assertThat(root).isEmptyDirectory();
  }

  /**
   * Without this cleanup, leases leak on every power failure until the node has no free pod
   * address.
   */
  @Test
  void releasesPodAddressLeasesAtBoot() throws IOException {
    write();
    var removed =
        Files.readAllLines(root.resolve("etc/tmpfiles.d/selvedge.conf")).stream()
            .filter(line -> line.startsWith("r! "))
            .map(line -> line.substring("r! ".length()))
            .findFirst()
            .orElseThrow();
    var matcher = FileSystems.getDefault().getPathMatcher("glob:" + removed);
    assertThat(Stream.of("10.244.1.7", "fd44::7", "last_reserved_ip.0", "lock"))
        .filteredOn(name -> matcher.matches(root.resolve("leases").resolve(name)))
        .containsExactly("10.244.1.7", "fd44::7");
  }

  @Test
  void disablesDistributionStrongSwanService() throws IOException {
    write();
    assertThat(Files.readString(system().resolve("strongswan.service.d/selvedge.conf")))
        .contains("ConditionPathExists=!/etc/systemd/system/selvedge.service");
    assertThat(system().resolve("selvedge.service"))
        .content()
        .contains("systemctl stop strongswan.servic[e] ")
        .doesNotContainPattern("(?m)^Conflicts=");
  }

  @Test
  void removeKeepsForeignFiles() throws IOException {
    var foreignFile = system().resolve("strongswan.service.d/own.conf");
    Files.createDirectories(foreignFile.getParent());
    Files.writeString(foreignFile, "[Unit]\n");
    write();
    new SystemdUnits(root).remove();
    new SystemdUnits(root).remove();
    try (var remaining = Files.walk(root)) {
      assertThat(remaining.filter(Files::isRegularFile)).containsExactly(foreignFile);
    }
    assertThat(system().resolve("ipsec.service.d")).doesNotExist();
  }

  private void write() throws IOException {
    new SystemdUnits(root)
        .write(Path.of("/data/boot.nft"), root.resolve("leases"), List.of("java", "node"));
  }
}
