// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.Pinger;
import io.selvedge.testkit.FixtureResetExtension;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a fabric with several cluster CIDRs and both IP families. Some nodes have only one family,
 * and the connector has no IPv6. Requires root.
 *
 * <p>The tests run in the order of their names. The test that disables IPv6 on a host must run
 * last.
 */
@TestMethodOrder(MethodOrderer.MethodName.class)
@Tag("lab")
@ExtendWith(FixtureResetExtension.class)
class DualStackIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(150);

  private static final Map<String, String> PODS =
      Map.of(
          "10.244.1.0/24", "10.246.1.0/24, \"fd00:244:0:1::/64\"",
          "10.244.2.0/24", "10.246.2.0/24",
          "10.244.3.0/24", "10.244.3.0/24, \"fd00:244:0:3::/64\"",
          "10.244.4.0/24", "10.244.4.0/24, \"fd00:244:0:4::/64\"");

  @TempDir private static Path directory = Path.of("");

  private static LabUnderTest fabric;

  @BeforeAll
  static void up() throws IOException {
    for (var name : List.of("lab.yaml", "communities.yaml", "fabric.yaml", "nodes.yaml")) {
      var text = Files.readString(LabUnderTest.examples().resolve(name));
      for (var pods : PODS.entrySet()) {
        text = text.replace("[" + pods.getKey() + "]", "[" + pods.getValue() + "]");
      }
      Files.writeString(directory.resolve(name), text);
    }
    fabric(", 10.246.0.0/16, \"fd00:244::/48\"");
    fabric = LabUnderTest.up("families", directory);
  }

  private static void fabric(String extraCidrs) throws IOException {
    var file = LabUnderTest.examples().resolve("fabric.yaml");
    var text =
        Files.readString(file).replace("[10.244.0.0/16]", "[10.244.0.0/16" + extraCidrs + "]");
    assertThat(text).contains(extraCidrs);
    Files.writeString(directory.resolve("fabric.yaml"), text);
  }

  @AfterAll
  static void down() {
    try (var lab = fabric) {
      assertThat(lab.clearTextPackets()).as("cleartext packets during all tests").isZero();
    }
  }

  @Test
  void retainsConnectivityWhenCidrIsAddedAndRemoved() throws IOException {
    assertThat(fabric.lab().awaitHealthy(TIMEOUT)).as("%s", fabric.lab().unhealthyNodes()).isTrue();
    var pings =
        List.of(
            fabric.ping("edge1", "edge2"),
            fabric.ping("edge1", "edge4"),
            fabric.ping("edge2", "cloud1"),
            pingIpv6("edge1", "edge4"),
            pingIpv6("edge4", "edge3"));
    LabUnderTest.awaitAnswered(pings, TIMEOUT);

    fabric(", 10.246.0.0/16, 10.247.0.0/16, \"fd00:244::/48\"");
    fabric.lab().applyManifests(directory.resolve("fabric.yaml"));
    assertThat(Await.until(TIMEOUT, () -> hasUnreachableRoute("10.247.0.0/16"))).isTrue();
    fabric(", 10.246.0.0/16, \"fd00:244::/48\"");
    fabric.lab().applyManifests(directory.resolve("fabric.yaml"));
    assertThat(Await.until(TIMEOUT, () -> !hasUnreachableRoute("10.247.0.0/16"))).isTrue();
    LabUnderTest.awaitAnswered(pings, TIMEOUT);
    assertThat(fabric.lab().awaitHealthy(TIMEOUT)).as("%s", fabric.lab().unhealthyNodes()).isTrue();

    fabric.lab().cut(NetworkPartition.of("edge1", "edge4"));
    LabUnderTest.awaitAnswered(pings, TIMEOUT);
    pings.forEach(Pinger::close);
  }

  /**
   * Damages managed devices in ways that remove neither the device nor an address that is a
   * separate resource of the plan.
   */
  @Test
  void recoversWhenManagedDeviceIsDamaged() {
    assertThat(fabric.lab().awaitHealthy(TIMEOUT)).as("%s", fabric.lab().unhealthyNodes()).isTrue();
    var faults =
        """
        ip link set ipsec0 down; ip link set ipsec1 down
        ip link set ipsec1 mtu 1200
        ip link set cni0 mtu 1200
        sysctl -qw net.ipv6.conf.{ipsec0,ipsec1,cni0,selvedge0}.disable_ipv6=1
        ip route flush dev cni0; ip -6 route del fd00:244:0:1::/64 dev cni0
        ip address flush dev cni0; ip neighbour flush dev cni0
        ip link set cni0 arp off
        ip link set cni0 address 02:00:00:00:00:77
        for cable in $(ip -br link | grep -o '^veth[0-9a-f]*'); do ip link set $cable down; done
        """;
    for (var fault : faults.lines().toList()) {
      fabric.run("edge1", "bash", "-ec", fault);
      long done = System.nanoTime();
      try (var cloud = fabric.ping("edge1", "cloud1");
          var edge = pingIpv6("edge4", "edge1")) {
        LabUnderTest.awaitAnswered(List.of(cloud, edge), HostileHost.RECOVERY_TIMEOUT);
      }
      fabric.logMeasurement(
          "%s: recovered after %.1f s".formatted(fault, (System.nanoTime() - done) / 1e9));
    }
    assertThat(fabric.lab().awaitHealthy(TIMEOUT)).as("%s", fabric.lab().unhealthyNodes()).isTrue();
  }

  @Test
  void reportsFirewallThatDropsIpv6Forwarding() {
    assertThat(fabric.lab().awaitHealthy(TIMEOUT)).as("%s", fabric.lab().unhealthyNodes()).isTrue();
    fabric.run("edge4", "ip6tables", "-P", "FORWARD", "DROP");
    assertThat(Await.until(TIMEOUT, () -> reportsIpv6Dropped("edge1", "FORWARD")))
        .as("%s", fabric.status("edge4"))
        .isTrue();
    fabric.run("edge4", "ip6tables", "-P", "FORWARD", "ACCEPT");
    assertThat(fabric.lab().awaitHealthy(TIMEOUT)).as("%s", fabric.lab().unhealthyNodes()).isTrue();
  }

  @Test
  void reportsFirewallThatBlocksNeighborDiscovery() {
    assertThat(fabric.lab().awaitHealthy(TIMEOUT)).as("%s", fabric.lab().unhealthyNodes()).isTrue();
    fabric.run("edge4", "ip6tables", "-P", "INPUT", "DROP");
    try {
      fabric.run("edge4", "ip", "-6", "neighbour", "flush", "dev", "cni0");
      assertThat(Await.until(TIMEOUT, () -> reportsIpv6Dropped("edge1", "INPUT")))
          .as(() -> fabric.status("edge4").toString())
          .isTrue();
    } finally {
      fabric.run("edge4", "ip6tables", "-P", "INPUT", "ACCEPT");
    }
  }

  private static boolean reportsIpv6Dropped(String peer, String chain) {
    var status = fabric.status("edge4");
    var tunnel = status.tunnel(peer);
    return tunnel != null
        && tunnel.health().equals("degraded")
        && tunnel.fault().contains("(iptables) blocks pod traffic")
        && status.faults().getOrDefault("firewall", "").contains("ip6tables -A " + chain);
  }

  /**
   * Some distributions and hardening guides disable IPv6. Established tunnels keep both families
   * until they are rekeyed, so the peers report the tunnel as degraded.
   */
  @Test
  void worksOverIpv4WhenHostDisablesIpv6() throws IOException {
    var edge4 = fabric.lab().process("edge4");
    edge4.kill();
    fabric.run("edge4", "sysctl", "-qw", "net.ipv6.conf.all.disable_ipv6=1");
    edge4.start();
    var pings = List.of(fabric.ping("edge1", "edge4"), fabric.ping("edge4", "cloud1"));
    LabUnderTest.awaitAnswered(pings, TIMEOUT);
    pings.forEach(Pinger::close);
    assertThat(Await.until(TIMEOUT, () -> isHealthy("edge4"))).isTrue();
    assertThat(Await.until(TIMEOUT, () -> health("edge3", "edge4").equals("degraded"))).isTrue();
    assertThat(health("edge1", "edge2")).isEqualTo("healthy");
  }

  private static boolean isHealthy(String node) {
    var status = fabric.lab().status(node);
    return status != null && status.isHealthy();
  }

  private static String health(String node, String peer) {
    var status = fabric.lab().status(node);
    var tunnel = status == null ? null : status.tunnel(peer);
    return tunnel == null ? "none" : tunnel.health();
  }

  private static boolean hasUnreachableRoute(String cluster) {
    return fabric.run("edge1", "ip", "route", "show", "type", "unreachable").contains(cluster);
  }

  private static Pinger pingIpv6(String from, String to) {
    var output = fabric.run(to + "-a", "ip", "-6", "-o", "address", "show", "scope", "global");
    var address = output.substring(output.indexOf("fd00"), output.indexOf('/'));
    return Pinger.start(from + "->" + to, fabric.lab().netns(from + "-a"), null, address);
  }
}
