// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.RelayPacketCapture;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests end-to-end encryption with two connectors and dual-stack pods. edge1 and edge2 are behind
 * two symmetric NATs, and edge3 shares the LAN of edge1.
 */
@Tag("lab")
class EndToEndIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final List<String> CONNECTORS = List.of("cloud1", "cloud2");

  @TempDir private static Path directory = Path.of("");
  private static LabUnderTest fabric;
  private static Lab lab;

  @BeforeAll
  static void up() throws IOException {
    var example = LabUnderTest.checkout().resolve("examples/standby");
    for (var name : List.of("lab.yaml", "communities.yaml", "fabric.yaml", "nodes.yaml")) {
      var text =
          Files.readString(example.resolve(name))
              .replace("beijing.edge2]", "beijing.edge2, beijing.edge3]")
              .replace(
                  "  pods:\n",
                  """
                      - { name: edge3, site: home, address: 192.168.1.13 }
                    pods:
                      - { name: edge3-a, node: edge3 }
                  """);
      if (name.equals("nodes.yaml")) {
        text =
            (text
                    + "---\n"
                    + text.substring(text.lastIndexOf("apiVersion"))
                        .replace("edge2", "edge3")
                        .replace(".2.0", ".3.0"))
                .replaceAll("(name: edge[13]\n  labels: \\{)", "$1 selvedge.io/site: home,");
      }
      Files.writeString(
          directory.resolve(name),
          text.replace("[10.244.0.0/16]", "[10.244.0.0/16, 'fd00:244::/48']")
              .replaceAll(
                  "\\[10\\.244\\.(\\d+)\\.0/24]", "[10.244.$1.0/24, 'fd00:244:0:$1::/64']"));
    }
    fabric = LabUnderTest.up("e2e", directory);
    lab = fabric.lab();
  }

  @AfterAll
  static void down() {
    try (var closed = fabric) {
      assertThat(closed.clearTextPackets()).isZero();
    }
  }

  @BeforeEach
  void startHealthy() {
    lab.healAll();
    until(
        "the lab is healthy",
        () ->
            lab.unhealthyNodes().isEmpty()
                && device("edge1", "edge3").equals("ipsec1")
                && device("edge3", "edge1").equals("ipsec1"));
  }

  @Test
  void connectorsCannotReadRelayedTraffic() {
    assertUnreadable();
    lab.cut(NetworkPartition.of("edge1", "cloud1"));
    lab.cut(NetworkPartition.of("edge2", "cloud2"));
    until(
        "the edges share no connector",
        () ->
            fabric.status("edge1").connectors().equals(List.of("cloud2"))
                && fabric.status("edge2").connectors().equals(List.of("cloud1")));
    assertUnreadable();
  }

  @ParameterizedTest
  @ValueSource(strings = {"edge2", "edge3"})
  void connectorCannotSendWithThePodAddressOfAnEdge(String victim) {
    var connector = fabric.status("edge1").connectors().getFirst();
    for (int family = 0; family < 2; family++) {
      var target = lab.podAddresses("edge1-a").get(family);
      long before = receivedPings("edge1-a");
      fabric.run(connector + "-a", "ping", "-c1", "-w10", target);
      assertThat(receivedPings("edge1-a")).as("an honest ping arrives").isGreaterThan(before);
      before = receivedPings("edge1-a");
      var dropped = fabric.run("edge1", "nft", "list counter inet selvedge spoof_dropped");
      lab.netns(connector)
          .nft(
              "table inet forge { chain out { type filter hook postrouting priority 300; %s daddr %s %1$s saddr set %s; }; }"
                  .formatted(
                      family == 0 ? "ip" : "ip6",
                      target,
                      lab.podAddresses(victim + "-a").get(family)));
      try {
        lab.netns(connector + "-a").run("ping", "-c3", "-i0.1", "-W1", target);
      } finally {
        lab.netns(connector).nft("delete table inet forge");
      }
      assertThat(receivedPings("edge1-a")).isEqualTo(before);
      assertThat(fabric.run("edge1", "nft", "list counter inet selvedge spoof_dropped"))
          .isNotEqualTo(dropped);
    }
  }

  @Test
  void sendsNothingReadableWithoutTheTunnelAndNamesTheFirewall() throws IOException {
    lab.netns("edge1")
        .nft(
            "table inet strict { chain in { type filter hook input priority 0; udp dport 4520 drop;"
                + " }; }");
    try (var capture = new RelayPacketCapture(lab, CONNECTORS)) {
      fabric.daemon("edge1", "e2e").destroyForcibly();
      until(
          "edge1 names the firewall",
          () ->
              String.valueOf(fabric.status("edge1").tunnel("edge2"))
                  .contains("table inet strict) blocks relayed traffic"));
      assertThat(
              lab.netns("edge1-a")
                  .run(
                      "ping",
                      "-c3",
                      "-i0.1",
                      "-W1",
                      "-p",
                      "6c65616b6564",
                      lab.podAddress("edge2-a"))
                  .code())
          .isNotZero();
      assertThat(capture.sees("leaked", lab.netns("edge1-a"), lab.podAddress("edge3-a"))).isFalse();
    } finally {
      lab.netns("edge1").nft("delete table inet strict");
    }
    assertUnreadable();
  }

  @ParameterizedTest
  @ValueSource(strings = {"edge1", "edge2"})
  void recoversAfterOneEndLosesItsTunnels(String edge) throws IOException {
    try (var pinger = fabric.ping("edge1", "edge2")) {
      LabUnderTest.awaitAnswered(List.of(pinger), TIMEOUT);
      var daemon = fabric.daemon(edge, "e2e");
      daemon.destroyForcibly();
      until("the daemon is replaced", () -> fabric.isReplaced(daemon, edge, "e2e"));
      LabUnderTest.awaitAnswered(List.of(pinger), Duration.ofSeconds(10));
      fabric.logMeasurement("killed daemon: " + LabUnderTest.stop(pinger));
    }
    lab.faultInjector().powerOff(edge);
    lab.faultInjector().powerOn(edge, false);
    assertUnreadable();
  }

  @Test
  void warnsOfABlockedTunnelWhileThePathIsDirect() throws IOException {
    lab.netns("edge3")
        .nft(
            "table inet strict { chain in { type filter hook input priority 0; udp dport 4520 drop;"
                + " }; }");
    try {
      fabric.daemon("edge3", "e2e").destroyForcibly();
      until(
          "edge3 warns",
          () ->
              String.valueOf(fabric.status("edge3").tunnel("edge1")).contains("cannot fall back"));
    } finally {
      lab.netns("edge3").nft("delete table inet strict");
    }
    until(
        "the warning ends",
        () -> !String.valueOf(fabric.status("edge3").tunnel("edge1")).contains("cannot fall back"));
  }

  @Test
  void relaysWhileTheDirectDaemonCannotStart() throws IOException {
    lab.process("edge2").kill();
    for (var name : List.of("direct", "e2e")) {
      if (Files.exists(lab.files().resolve("nodes/edge2/data/" + name + "/charon.pid"))) {
        var daemon = fabric.daemon("edge2", name);
        daemon.destroyForcibly();
        until("the daemon has exited", () -> !daemon.isAlive());
      }
    }
    try (var _ = lab.netns("edge2").inside(() -> new DatagramSocket(500))) {
      lab.process("edge2").start();
      assertUnreadable();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void connectionSurvivesTheSmallerMtuOfTheRelay(int family) throws IOException {
    var address = lab.podAddresses("edge3-a").get(family);
    try (var server = lab.netns("edge3-a").inside(() -> new ServerSocket(0));
        var client = lab.netns("edge1-a").inside(() -> new Socket(address, server.getLocalPort()));
        var accepted = server.accept()) {
      exchange(client, accepted);
      lab.cut(NetworkPartition.of("edge1", "edge3"));
      exchange(client, accepted);
      assertThat(device("edge1", "edge3")).isEqualTo("ipsec2");
      exchange(accepted, client);
      startHealthy();
      exchange(client, accepted);
    }
  }

  @Test
  void largePacketsPassWhenThePeerHasANarrowLink() throws IOException {
    lab.netns("box-office")
        .nft(
            "table inet narrow { chain each { type filter hook prerouting priority -500; meta"
                + " length > 1200 drop; ip frag-off & 0x3fff != 0 drop; }; }");
    var address = lab.podAddress("edge2-a");
    try (var server = lab.netns("edge2-a").inside(() -> new ServerSocket(0));
        var client = lab.netns("edge1-a").inside(() -> new Socket(address, server.getLocalPort()));
        var accepted = server.accept()) {
      exchange(client, accepted);
      exchange(accepted, client);
    } finally {
      lab.netns("box-office").nft("delete table inet narrow");
    }
  }

  /** DSCP 5 and 3 are those of the probes, and older kernels confuse 45 with 5 in routing rules. */
  @Test
  void dscpAndEcnCrossBothLayersAfterTheSettingChanges() throws IOException {
    assertUnreadable();
    assertMarkedOnTheUplink(5, 0);
    try {
      restartEdge1("[{\"ipsec.copy-dscp\":true}]");
      for (int dscp : List.of(46, 5, 3, 45)) {
        assertMarkedOnTheUplink(dscp, dscp);
      }
    } finally {
      restartEdge1("[]");
    }
    assertMarkedOnTheUplink(46, 0);
  }

  private static void restartEdge1(String settings) throws IOException {
    var daemon = fabric.daemon("edge1", "e2e");
    NodeSettingsIT.restart(fabric, "edge1", settings);
    until("the daemon has restarted", () -> fabric.isReplaced(daemon, "edge1", "e2e"));
    until("the lab is healthy", () -> lab.unhealthyNodes().isEmpty());
    assertUnreadable();
  }

  /** Marks the outermost packets that have a DSCP with CE, which must then reach the other pod. */
  private static void assertMarkedOnTheUplink(int dscp, int outerDscp) {
    var table = "table inet tos { chain c { type filter hook %s priority 300; %s; }; }";
    lab.netns("edge1")
        .nft(
            table.formatted(
                "postrouting",
                "oifname eth0 ip dscp %d ip ecn ect0 ip ecn set ce".formatted(outerDscp)));
    lab.netns("edge2-a")
        .nft(
            table.formatted(
                "input",
                "ip dscp %d ip ecn ce counter; ip6 dscp %1$d ip6 ecn ce counter".formatted(dscp)));
    try {
      for (var address : lab.podAddresses("edge2-a")) {
        fabric.run("edge1-a", "ping", "-c1", "-w20", "-Q" + (dscp << 2 | 2), address);
      }
      assertThat(fabric.run("edge2-a", "nft", "list table inet tos")).doesNotContain("packets 0");
    } finally {
      lab.netns("edge1").nft("delete table inet tos");
      lab.netns("edge2-a").nft("delete table inet tos");
    }
  }

  private static void exchange(Socket from, Socket to) throws IOException {
    var data = new byte[20_000];
    to.setSoTimeout(240_000);
    from.getOutputStream().write(data);
    assertThat(to.getInputStream().readNBytes(data.length)).isEqualTo(data);
  }

  private static void assertUnreadable() {
    var from = lab.netns("edge1-a");
    for (var address : lab.podAddresses("edge2-a")) {
      until("the pods are connected", () -> from.run("ping", "-c1", "-W1", address).code() == 0);
    }
    try (var capture = new RelayPacketCapture(lab, CONNECTORS)) {
      assertThat(
              capture.sees(
                  "between-nodes",
                  lab.netns("edge1"),
                  lab.fabric().member("edge2").fabricAddress()))
          .isTrue();
      assertThat(lab.podAddresses("edge2-a"))
          .hasSize(2)
          .noneMatch(address -> capture.sees("between-pods", from, address));
    }
  }

  /** Counts the echo requests of a pod, also those with a wrong checksum. */
  private static long receivedPings(String pod) {
    return fabric
        .run(
            pod,
            "nstat",
            "-asz",
            "IcmpInEchos",
            "IcmpInCsumErrors",
            "Icmp6InEchos",
            "Icmp6InCsumErrors")
        .lines()
        .skip(1)
        .mapToLong(line -> Long.parseLong(line.split("\\s+", -1)[1]))
        .sum();
  }

  private static String device(String from, String to) {
    return lab.netns(from)
        .run("ip", "route", "get", lab.podAddress(to + "-a"))
        .out()
        .replaceAll("(?s).*dev (\\S+).*", "$1");
  }

  private static void until(String description, BooleanSupplier condition) {
    assertThat(Await.until(TIMEOUT, condition))
        .as(() -> description + "\n" + lab.unhealthyNodes())
        .isTrue();
  }
}
