// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.testkit.SharesFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests interference with a node by other software on its host, such as network managers, VPNs and
 * daemons. The node must restore its own resources within seconds and report conflicting foreign
 * resources. Requires root.
 */
@Tag("lab")
@SharesFixture("demo-lab")
class HostileHostIT extends HostileHost {
  private static final int DOWNLOAD_BYTES = 100_000;

  @Test
  void healsAfterAllRulesAndRoutesAreFlushed() {
    var before = routing("edge1");
    assertRecovers(
        "rules and routes removed",
        "ip rule flush",
        "ip rule add priority 32766 lookup main",
        "ip rule add priority 32767 lookup default",
        "ip route flush table 219",
        "ip route flush table 220",
        "ip route flush table 221",
        "ip route flush proto 83");
    assertRoutes("edge1", before);
  }

  /** Removes routes and rules one at a time, and then again while the node is stopped. */
  @Test
  void healsAfterIkeDaemonRoutesAreRemoved() {
    for (var node : List.of("edge1", "cloud1")) {
      var before = routing(node);
      assertThat(before).anyMatch(line -> line.contains("table 220"));
      run(node, "ip route flush table 220");
      assertRoutes(node, before);
      run(node, "ip rule del priority 220");
      assertRoutes(node, before);
    }
    var before = routing("edge1");
    fabric.lab().process("edge1").kill();
    run("ip route flush table 221");
    run("ip rule del priority 40000");
    fabric.lab().process("edge1").start();
    fabric.awaitStable();
    assertRoutes("edge1", before);
  }

  private void assertRoutes(String node, List<String> expected) {
    var _ = Await.until(RECOVERY_TIMEOUT, () -> routing(node).equals(expected));
    assertThat(routing(node)).isEqualTo(expected);
  }

  /**
   * Returns the node's routing rules and routes, without the source addresses that the IKE daemons
   * are free to choose.
   */
  private List<String> routing(String node) {
    return (run(node, "ip rule show") + run(node, "ip -4 route show table all"))
        .lines()
        .map(line -> line.replaceFirst("proto static src \\S+", "proto static"))
        .sorted()
        .toList();
  }

  @Test
  void recoversFromTunnelDeviceDeletion() {
    assertRecovers("ipsec0 deleted", "ip link del ipsec0");
    assertRecovers("ipsec1 deleted", "ip link del ipsec1");
    run("cloud1", "ip link del ipsec0");
    assertRecovers("the connector's ipsec0 deleted");
  }

  /** Installs the routing rules of wg-quick(8), which would send pod traffic to the uplink. */
  @Test
  void recoversFromVpnDefaultRouteAndFirewallFlush() {
    var defaultRoute = "ip route %s " + run("ip route show default").strip() + " table 51820";
    var catchAllRule = "ip rule %s not fwmark 51820 table 51820";
    var mainTableRule = "ip rule %s table main suppress_prefixlength 0";
    try (var _ =
            applyForeignChange(
                "edge1", defaultRoute.formatted("add"), defaultRoute.formatted("del"));
        var _ =
            applyForeignChange(
                "edge1", catchAllRule.formatted("add"), catchAllRule.formatted("del"))) {
      assertRecovers("a VPN captures all traffic");
      try (var pinger = fabric.ping("edge1", "edge4")) {
        LabUnderTest.awaitAnswered(List.of(pinger), TIMEOUT);
        assertRecovers("nftables ruleset flushed", "nft flush ruleset");
        assertThat(
                Await.until(RECOVERY_TIMEOUT, () -> run("nft list tables").contains("selvedge\n")))
            .isTrue();
        assertThat(Await.until(RECOVERY_TIMEOUT, this::hasOpenPod))
            .as("the port filter is restored")
            .isTrue();
      }
      try (var _ =
          applyForeignChange(
              "edge1", mainTableRule.formatted("add"), mainTableRule.formatted("del"))) {
        assertRecovers("a VPN rule consults the main table first");
      }
    }
  }

  private boolean hasOpenPod() {
    var element = "{ %s }".formatted(fabric.lab().podAddress("edge1-a"));
    return succeeds("edge1", "nft", "get element bridge selvedge-policy used4", element);
  }

  @Test
  void recoversWhenIpForwardingIsDisabled() {
    assertRecovers("ip_forward off", "sysctl -qw net.ipv4.ip_forward=0");
    for (var device : List.of("cni0", "ipsec0", "ipsec1")) {
      assertRecovers(
          "forwarding off on " + device,
          "sysctl -qw net.ipv4.conf.%s.forwarding=0".formatted(device));
    }
  }

  @Test
  void restoresLostBridgeAddress() {
    assertRecovers(
        "bridge address replaced",
        "ip address flush dev cni0",
        "ip address add 10.42.7.1/24 dev cni0");
  }

  @Test
  void restoresDeletedBridge() {
    assertRecovers("bridge deleted", "ip link del cni0");
  }

  /** The frozen daemons are never resumed, so the node must replace them. */
  @Test
  void recoversWhenIkeDaemonHangs() throws IOException {
    for (var name : List.of("charon", "direct")) {
      var frozen = fabric.daemon("edge1", name);
      assertRecovers(name + " frozen", "kill -STOP " + frozen.pid());
      assertThat(Await.within(RECOVERY_TIMEOUT, () -> !frozen.isAlive()))
          .as("%s has exited", name)
          .isTrue();
    }
    var both = List.of(fabric.daemon("edge1", "charon"), fabric.daemon("edge1", "direct"));
    assertRecovers(
        "both frozen", "kill -STOP %d %d".formatted(both.getFirst().pid(), both.getLast().pid()));
    assertThat(
            Await.within(RECOVERY_TIMEOUT, () -> both.stream().noneMatch(ProcessHandle::isAlive)))
        .isTrue();
  }

  /**
   * Deletes several files in a row to show that they are recreated sooner than by the periodic
   * resync.
   */
  @Test
  void recreatesDeletedConfigurationFiles() throws IOException {
    var node = fabric.lab().files().resolve("nodes/edge1");
    for (var name :
        List.of("cni/net.d/10-selvedge.conflist", "data/boot.nft", "data/boot.nft.policy")) {
      var file = node.resolve(name);
      var before = Files.readString(file);
      Files.delete(file);
      assertThat(Await.until(RECOVERY_TIMEOUT, () -> Files.exists(file))).as(name).isTrue();
      assertThat(file).hasContent(before);
    }
  }

  /**
   * With such a route, from a VPN for example, probes still succeed but half of the peer's pods are
   * unreachable.
   */
  @Test
  void reportsForeignRouteThatDivertsPodTraffic() {
    try (var _ =
        applyForeignChange(
            "edge1",
            "ip route add 10.244.4.128/26 dev eth0 table 219",
            "ip route del 10.244.4.128/26 table 219")) {
      assertFaultReported("edge1", "10.244.4.128/26");
    }
    assertThat(Await.until(TIMEOUT, () -> fabric.status("edge1").isHealthy())).isTrue();
  }

  /**
   * Adds a device such as Docker's bridge with an address that the node also has. The JDK then
   * cannot leave a multicast group on that device.
   */
  @Test
  void reportsForeignDeviceWithAddressInPodCidr() {
    try (var _ =
        applyForeignChange("edge1", "ip link add docker0 up type bridge", "ip link del docker0")) {
      run("ip address add 10.244.1.1/24 dev docker0");
      assertFaultReported("edge1", "10.244.1.0/24");
    }
    assertThat(Await.until(TIMEOUT, () -> fabric.status("edge1").isHealthy()))
        .as(() -> faults("edge1").toList().toString())
        .isTrue();
  }

  /**
   * A site may also number its hosts from 10.0.0.0/8. Both those hosts and the cloud must stay
   * reachable.
   */
  @Test
  void toleratesClusterCidrThatOverlapsLan() {
    var address = "ip address %s 10.244.77.%d/24 dev %s";
    try (var _ =
            applyForeignChange(
                "edge1", address.formatted("add", 2, "eth0"), address.formatted("del", 2, "eth0"));
        var _ =
            applyForeignChange(
                "box-plant-a",
                address.formatted("add", 1, "lan"),
                address.formatted("del", 1, "lan"))) {
      assertFaultReported("edge1", "10.244.77");
      for (var from : List.of("edge1", "edge1-a")) {
        assertPingSucceeds(from, "10.244.77.1");
      }
      assertThat(pingSucceeds("edge1-a", fabric.lab().podAddress("cloud1-a"))).isTrue();
    } finally {
      // Packets of the LAN are counted as cleartext, because their addresses are in the
      // cluster CIDR.
      fabric.excuseClearText();
    }
  }

  /**
   * A carrier-grade NAT assigns customer addresses from the same prefix that the fabric has chosen.
   */
  @Test
  void toleratesUplinkInsideFabricCidr() {
    var fabricAddress = fabric.lab().fabric().member("edge3").fabricAddress();
    var carrier = fabricAddress.replaceFirst("\\d+\\.\\d+$", "200.");
    var edge = fabric.lab().netns("edge3");
    var modem = "ip link add modem type veth peer name wwan0 netns " + edge.name();
    var nat =
        """
        add table ip carrier
        add chain ip carrier out { type nat hook postrouting priority srcnat - 1; }
        add rule ip carrier out iifname modem masquerade
        """;
    try (var _ = applyForeignChange("wan", modem, "ip link del modem");
        var _ = applyForeignChange("wan", "nft " + nat, "nft delete table ip carrier")) {
      fabric
          .lab()
          .netns("wan")
          .ip(List.of("address add %s1/24 dev modem".formatted(carrier), "link set modem up"));
      edge.ip(
          List.of(
              "address add %s2/24 dev wwan0".formatted(carrier),
              "link set wwan0 up",
              "route replace default via %s1 dev wwan0".formatted(carrier),
              "link set eth0 down"));

      assertFaultReported("edge3", carrier + "0/24");
      assertPingSucceeds("edge3", carrier + "1");
      assertPingSucceeds("edge3-a", fabric.lab().podAddress("cloud1-a"));
    } finally {
      edge.ip(List.of("link set eth0 up", "route replace default via 192.168.60.1"));
      fabric.excuseClearText(); // The uplink's own packets are counted too.
    }
  }

  @Test
  void reachesNewPodAfterPodCidrChanges(@TempDir Path directory) throws IOException {
    var nodes = LabUnderTest.examples().resolve("nodes.yaml");
    var renumbered = Files.readString(nodes).replace("10.244.3.0/24", "10.244.33.0/24");
    try {
      renumber(Files.writeString(directory.resolve("nodes.yaml"), renumbered), "10.244.33.");
    } finally {
      renumber(nodes, "10.244.3.");
    }
  }

  /**
   * Applies the new pod CIDR, then checks that the old pod is reported and that a new pod is
   * reachable.
   */
  private void renumber(Path nodes, String range) {
    var oldAddress = fabric.lab().podAddress("edge3-a");
    fabric.lab().applyManifests(nodes);
    assertFaultReported("edge3", oldAddress);
    fabric.lab().faultInjector().restart("edge3-a", null, true);
    assertThat(fabric.lab().podAddress("edge3-a")).startsWith(range);
    assertPingSucceeds("cloud1-a", fabric.lab().podAddress("edge3-a"));
  }

  /**
   * No router sends an ICMP error. The node must discover the path MTU, report it, and stop sending
   * larger packets.
   */
  @Test
  void recoversFromPathMtuBlackHole() throws IOException {
    try (var _ = dropLargePackets("wan");
        var _ = dropLargePackets("box-plant-a");
        var _ = dropLargePackets("box-edge4");
        var _ = dropLargePackets("box-cloud")) {
      triggerPathMtuSearch("edge1");
      assertThat(
              Await.until(
                  Duration.ofSeconds(90),
                  () -> fault("edge1", "edge4").contains("the path MTU is only")))
          .as(fault("edge1", "edge4"))
          .isTrue();
      assertThat(run("ip route show table 219")).containsPattern("10.244.4.0/24 .* mtu 12\\d\\d");
      assertThat(download())
          .as("download from a peer that may not know the path MTU yet")
          .hasSize(DOWNLOAD_BYTES);
    } finally {
      fabric.lab().topology().nodes().forEach(node -> triggerPathMtuSearch(node.name()));
    }
  }

  /** Downloads data over TCP from the pod of edge4 to the pod of edge1. */
  private String download() throws IOException {
    var serve =
        List.of("socat", "TCP-LISTEN:9000,reuseaddr", "SYSTEM:yes | head -c " + DOWNLOAD_BYTES);
    var server = new ProcessBuilder(fabric.lab().netns("edge4-a").command(serve)).start();
    try {
      var from = "TCP:%s:9000,retry=100,interval=0.1".formatted(fabric.lab().podAddress("edge4-a"));
      return fabric.run("edge1-a", "timeout", "30", "socat", "-u", from, "-");
    } finally {
      server.destroyForcibly();
    }
  }

  private ForeignChange dropLargePackets(String router) {
    var rules =
        """
        add table inet hole
        add chain inet hole sizes { type filter hook forward priority 0; }
        add rule inet hole sizes meta length > 1300 drop
        """;
    return applyForeignChange(router, "nft " + rules, "nft delete table inet hole");
  }

  /** Changes the host's firewall, after which the node does not wait for its periodic search. */
  private void triggerPathMtuSearch(String node) {
    run(node, "nft table inet other { chain unused { counter; }; }");
    run(node, "nft delete table inet other");
  }

  /**
   * The container runtime starts pods before the node agent. Until the agent runs, only the
   * firewall that the boot unit loads protects the host.
   */
  @Test
  void blocksCleartextAtBootUntilAgentStarts() {
    fabric.lab().faultInjector().powerOff("edge1");
    fabric.lab().faultInjector().powerOnWithoutNode("edge1", false);
    // The closed bridge ports would drop the pings before they reach the firewall under test.
    // Remove their tables, which a fabric without policy enforcement does not have either.
    run("nft delete table bridge selvedge-policy");
    run("nft delete table inet selvedge-policy");

    try (var toCloud = fabric.ping("edge1", "cloud1");
        var toEdge = fabric.ping("edge1", "edge4")) {
      Await.sleep(Duration.ofSeconds(2));
      long counted = fabric.clearTextPackets();
      long started = System.nanoTime();
      fabric.lab().process("edge1").start();
      assertThat(counted).as("cleartext packets before the node agent starts").isZero();
      LabUnderTest.awaitAnswered(List.of(toCloud, toEdge), TIMEOUT);
      fabric.logMeasurement(
          "pods answer %.1f s after the node agent started at boot"
              .formatted(secondsSince(started)));
    }
  }

  @Test
  void uninstallLeavesNoTraceAndNodeCanStartAgain() throws IOException, InterruptedException {
    fabric.lab().process("edge1").kill();
    var files = fabric.lab().files().resolve("nodes/edge1");
    var uninstall =
        ForkedSelvedge.start(
            // The command must not find the units of a real node on this host.
            List.of(
                "nsenter",
                "--net=" + Path.of("/run/netns", netns()),
                "unshare",
                "--mount",
                "--propagation=unchanged",
                "sh",
                "-ec",
"""
mount --make-private "$(findmnt -no TARGET -T /etc)"
for each in /etc/systemd /etc/tmpfiles.d /etc/NetworkManager /etc/apparmor.d; do [ ! -d $each ] || mount -t tmpfs none $each; done
SYSTEMD_OFFLINE=1 exec "$@"
""",
                "sh"),
            files.resolve("uninstall.log"),
            "node",
            "uninstall",
            "--config",
            files.resolve("node.conf").toString());
    assertThat(uninstall.process().waitFor()).as(uninstall.readOutput()).isZero();
    assertThat(run("nft list tables")).isEmpty();
    assertThat(run("ip rule").lines())
        .allMatch(rule -> rule.matches("\\d+:\tfrom all lookup (local|main|default)"));
    assertThat(run("ip route show table all proto 83")).isEmpty();
    assertThat(run("ip -br link")).doesNotContain("selvedge", "ipsec", "cni0").contains("eth0");
    assertThat(files.resolve("cni/net.d")).isEmptyDirectory();

    fabric.lab().process("edge1").start();
    var conflist = files.resolve("cni/net.d/10-selvedge.conflist");
    assertThat(Await.until(TIMEOUT, () -> Files.exists(conflist))).isTrue();
    for (var pod : List.of("edge1-a", "edge1-b")) {
      fabric.lab().faultInjector().restart(pod, null, false);
    }
    assertPingSucceeds("edge1-a", fabric.lab().podAddress("cloud1-a"));
    fabric.excuseClearText(); // Without Selvedge, edge1 sent cleartext like any other host.
  }

  private String netns() {
    return fabric.lab().netns("edge1").name();
  }

  /** Kills the JVM and the given IKE daemons without a clean shutdown. */
  private void powerOff(String node, String... daemons) throws IOException {
    fabric.lab().process(node).kill();
    for (var name : daemons) {
      var daemon = fabric.daemon(node, name);
      daemon.destroyForcibly();
      daemon.onExit().join();
    }
  }

  /**
   * Another IKE daemon bound the ports first at boot. The node must take them over when that daemon
   * exits.
   */
  @ParameterizedTest
  @CsvSource({"edge1, charon direct", "cloud1, charon"})
  void toleratesIkePortsBoundByAnotherProcess(String node, String daemons) throws IOException {
    powerOff(node, daemons.split(" ", -1));
    var portOwner = bindUdpPorts(node, 500, 4500);
    try {
      fabric.lab().process(node).start();
      assertThat(assertFaultReported(node, "UDP port"))
          .anyMatch(it -> it.contains("process " + portOwner.pid()));
      assertPingSucceeds(
          "edge1-a", fabric.lab().podAddress(node.equals("edge1") ? "cloud1-a" : "edge4-a"));
    } finally {
      portOwner.destroyForcibly();
    }
    long freed = System.nanoTime();
    fabric.awaitStable();
    fabric.logMeasurement(
        "IKE ports released on %s: all paths optimal after %.1f s"
            .formatted(node, secondsSince(freed)));
  }

  private Process bindUdpPorts(String node, int... ports) throws IOException {
    var sockets = new StringBuilder("use IO::Socket::INET; my @held;");
    for (int port : ports) {
      sockets.append(
          " push @held, IO::Socket::INET->new(Proto=>'udp', LocalPort=>%d) or die;"
              .formatted(port));
    }
    var command = List.of("perl", "-e", sockets + " sleep 600;");
    return new ProcessBuilder(fabric.lab().netns(node).command(command)).start();
  }

  /**
   * Runs the commands on edge1, and asserts that its pod reaches the cloud and another edge again.
   */
  private void assertRecovers(String label, String... commands) {
    Stream.of(commands).forEach(this::run);
    long done = System.nanoTime();
    try (var toCloud = fabric.ping("edge1", "cloud1");
        var toEdge = fabric.ping("edge1", "edge4")) {
      LabUnderTest.awaitAnswered(List.of(toCloud, toEdge), RECOVERY_TIMEOUT);
    }
    fabric.logMeasurement("%s: recovered after %.1f s".formatted(label, secondsSince(done)));
    fabric.awaitStable();
  }
}
