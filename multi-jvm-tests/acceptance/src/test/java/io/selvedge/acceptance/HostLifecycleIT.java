// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static io.selvedge.acceptance.BootedHostLab.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.BootedHost;
import io.selvedge.lab.Lab;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Takes a container with systemd from the installation of the Debian package to its purge. */
@Tag("packaging")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class HostLifecycleIT {
  private static final String ARCHIVE_SUMS =
      "find /usr/lib/selvedge -name '*.jsa' | sort | xargs cksum";
  private static final String IKE_PORT_OWNERS = "ss -Hulne 'sport = :500'";

  /**
   * Installs two units. A pod sends from the start of the boot, and a dialer brings up the network
   * without waiting for network-pre.target, as modem dialers do. It then leaves eth0 to
   * systemd-networkd.
   */
  private static final String EARLY_SENDER =
      """
      cd /etc/systemd/system
      cat >pod.service <<END
      [Unit]
      DefaultDependencies=no
      [Service]
      ExecStartPre=ip link add cni0 up type bridge
      ExecStartPre=ip address add 10.244.1.1/24 dev cni0
      ExecStartPre=ip netns add early
      ExecStartPre=ip link add early up master cni0 type veth peer name eth0 netns early
      ExecStartPre=ip -n early address add 10.244.1.200/24 dev eth0
      ExecStartPre=ip -n early link set eth0 up
      ExecStartPre=ip -n early route add default via 10.244.1.1
      ExecStartPre=sysctl -qw net.ipv4.ip_forward=1
      ExecStart=ip netns exec early ping -qi 0.05 10.244.2.2
      END
      cat >dialer.service <<END
      [Unit]
      After=pod.service
      Before=selvedge.service systemd-networkd.service
      [Service]
      Type=oneshot
      RemainAfterExit=yes
      ExecStart=ip link set eth0 up
      ExecStart=ip address add 192.168.50.11/24 dev eth0
      ExecStart=ip route add default via 192.168.50.1
      ExecStart=-ip netns exec early ping -qi 0.05 -w 2 10.244.2.2
      ExecStart=sh -c 'nft list counters >/run/dropped'
      ExecStart=ip address flush eth0
      ExecStart=ip link set eth0 down
      END
      systemctl add-wants sysinit.target pod.service
      systemctl add-wants multi-user.target dialer.service
      sync
      """;

  private static BootedHostLab lab;
  private static LabUnderTest fabric;
  private static BootedHost host;
  private static String installedArchives = "";
  private static String survivingArchives = "";

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    lab = BootedHostLab.up("lifecycle", directory, "host: container", HostLifecycleIT::install);
    fabric = lab.fabric();
    host = lab.host();
  }

  private static void install(Lab lab) {
    var host = lab.bootedHost("edge1");
    assertThat(host.shell(IKE_PORT_OWNERS)).contains("strongswan.service");
    host.installPackage(host.debianPackage());
    installedArchives = host.shell(ARCHIVE_SUMS);
    lab.faultInjector().powerCycleWithoutPods("edge1");
    survivingArchives = host.shell(ARCHIVE_SUMS);
  }

  @AfterAll
  static void stop() {
    lab.close();
  }

  @BeforeEach
  void awaitDirectTunnel() {
    fabric.excuseClearText(); // An earlier test has reported it.
    lab.awaitDirectTunnel();
  }

  @AfterEach
  void assertNoClearText() {
    fabric.assertNoClearText();
  }

  @Test
  @Order(1)
  void runsAfterDocumentedInstallation() {
    assertThat(fabric.lab().snapshot().clearTextPackets()).isZero();
    assertThat(lab.status().faults()).isEmpty();
    assertThat(host.shell(IKE_PORT_OWNERS))
        .contains("selvedge.service")
        .doesNotContain("strongswan");
    assertThat(host.shell("systemd-analyze verify --man=no default.target 2>&1")).isEmpty();
    assertThat(host.shell("ip -n selvedge-probe -br link show eth0")).contains(" UP ");
    assertThat(host.shell("selvedge status 2>&1")).contains("edge2").doesNotContain("[cds]");
    assertThat(host.shell("journalctl -u selvedge -u selvedge-filter"))
        .contains("Started selvedge.service")
        .doesNotContainPattern("(?i)not permitted|permission denied|not supported by protocol")
        .doesNotContainPattern("charon-systemd\\[\\d+]: .*IKE_SA");
  }

  @Test
  void keepsClassArchivesOfEdgeAfterPowerLossDirectlyAfterInstallation() {
    assertThat(survivingArchives)
        .isEqualTo(installedArchives)
        .contains("/node.jsa")
        .doesNotContain("/cloud.jsa");
  }

  @Test
  void storesNothingOfCloudNodes() {
    assertThat(host.shell("find /usr/lib/selvedge/dist"))
        .contains("/edge.jar")
        .doesNotContain("cloud", "postgresql", "kubernetes-client");
  }

  @Test
  void cannotChangeRealHost() {
    assertThat(
            host.shell(
                "find /proc/sys /sys -path /sys/fs/cgroup -prune -o -type f -writable -print"))
        .contains("/proc/sys/net/ipv4/ip_forward")
        .doesNotContainPattern("(?m)^(?!/proc/sys/net/).");
    assertThat(host.shell("setpriv --dump"))
        .contains("net_admin")
        .doesNotContain("sys_time", "sys_module", "sys_boot", "mknod");
    assertThat(host.shell("cat /proc/1/cgroup")).contains("0::/init.scope");
  }

  @Test
  void restoresTrafficAfterReloadOfNetworkAndFirewall() {
    try (var pinger = fabric.ping("edge1", "edge2")) {
      for (var reload : List.of("networkctl reconfigure eth0", "systemctl restart nftables")) {
        LabUnderTest.awaitAnswered(List.of(pinger), TIMEOUT);
        host.shell(reload);
        awaitNetworkAndFilter();
      }
      LabUnderTest.awaitAnswered(List.of(pinger), TIMEOUT);
    }
  }

  @Test
  void sendsNoClearTextAfterReloadsWhileAgentIsStopped() {
    try (var pinger = fabric.ping("edge1", "edge2")) {
      host.shell("systemctl stop selvedge");
      host.shell("networkctl reconfigure eth0");
      awaitNetworkAndFilter();
      LabUnderTest.awaitAnswered(List.of(pinger), TIMEOUT);

      // Without its routing rules, the host routes pod packets to the uplink.
      host.shell("ip rule flush; ip rule add priority 32766 table main");
      for (var verb : List.of("restart", "reload", "stop")) {
        host.shell("systemctl %s nftables".formatted(verb));
        awaitNetworkAndFilter();
        int sent = pinger.highestSequence();
        Await.require(TIMEOUT, "the pod sends nothing", () -> pinger.highestSequence() > sent + 10);
      }
      assertThat(host.run("systemctl", "is-active", "selvedge").out()).startsWith("inactive");
    } finally {
      host.shell("systemctl start selvedge");
    }
  }

  private static void awaitNetworkAndFilter() {
    host.shell("/lib/systemd/systemd-networkd-wait-online --interface=eth0");
    Await.require(
        TIMEOUT,
        "the firewall was not restored",
        () -> host.run("nft", "list", "table", "inet", "selvedge").code() == 0);
  }

  @Test
  void startsAfterPowerLossDirectlyAfterNodeInstall() {
    host.shell(
        """
        systemctl disable selvedge selvedge-filter
        rm /etc/systemd/system/selvedge{,-filter}.service
        sync
        selvedge node install --config /etc/selvedge/node.conf
        """);

    lab.powerCycle();

    assertThat(host.shell("systemctl is-active selvedge-filter selvedge || true").lines())
        .containsExactly("active", "active");
    lab.awaitDirectTunnel();
  }

  @Test
  void loadsFirewallBeforeNetworkAfterPowerLoss() {
    host.shell(EARLY_SENDER);

    lab.powerCycle();

    long loaded = unitTime("selvedge-filter", "ActiveEnter");
    assertThat(loaded).isPositive();
    for (var unit : List.of("sysinit.target", "network-pre.target", "dialer")) {
      assertThat(unitTime(unit, "InactiveExit")).as(unit).isGreaterThanOrEqualTo(loaded);
    }
    assertThat(host.shell("cat /run/dropped")).containsPattern("packets [1-9]");
    lab.awaitDirectTunnel();
    host.shell("systemctl stop pod; cd /etc/systemd/system; rm *.wants/{pod,dialer}.service; sync");
  }

  private static long unitTime(String unit, String event) {
    var show = "systemctl show -P %sTimestampMonotonic %s".formatted(event, unit);
    return Long.parseLong(host.shell(show).strip());
  }

  @Test
  void upgradesWithoutLosingPackets() {
    var agent = "systemctl show -P MainPID selvedge";
    var before = host.shell(agent);
    host.shell(
        """
        cd /root
        dpkg-deb --raw-extract selvedge.deb next
        sed -i '/^Version:/s/$/+next/' next/DEBIAN/control
        dpkg-deb -Znone --build next
        sync
        """);

    try (var pinger = fabric.ping("edge1", "edge2")) {
      LabUnderTest.awaitAnswered(List.of(pinger), TIMEOUT);
      host.shell("apt-get install -y /root/next.deb");
      lab.awaitDirectTunnel();
      fabric.assertNothingLost(List.of(pinger));
    }

    assertThat(host.shell("dpkg-query --show selvedge-edge")).contains("+next");
    assertThat(host.shell(agent)).isNotEqualTo(before);
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void purgeRemovesKeysAndRestoresHost() {
    var find = "find /etc /usr /var/lib -ipath '*selvedge*' ! -path '/var/lib/cni/results/*'";
    assertThat(host.shell(find)).contains("/etc/selvedge/enrollment/");

    assertThat(host.shell("apt-get purge -y selvedge-edge 2>&1")).doesNotContain("WARNING");

    assertThat(host.shell(find)).isEmpty();
    assertThat(host.shell("nft list ruleset; ip link; ip netns; " + IKE_PORT_OWNERS))
        .doesNotContain("selvedge", "ipsec");
    fabric.assertNoClearText();

    host.shell(EARLY_SENDER);
    fabric.lab().faultInjector().powerCycleWithoutPods("edge1");
    assertThat(host.shell(IKE_PORT_OWNERS)).contains("strongswan.service");
    fabric.lab().faultInjector().powerOff("edge1");
    assertThat(fabric.clearTextPackets()).as("control case without the firewall").isPositive();
    fabric.excuseClearText();
  }
}
