// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.LabHostFailureMode;
import io.selvedge.lab.LabNodeProcess;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.NodeStatusReply;
import io.selvedge.lab.Pinger;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.RelayPacketCapture;
import io.selvedge.testkit.FixtureResetExtension;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests NAT traversal and connector failover while pings are running, with two connectors and an
 * edge behind each type of NAT.
 */
@Tag("alone")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lab")
@ExtendWith(FixtureResetExtension.class)
class PathsIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /**
   * The time allowed for a failover, which is well below that of dead peer detection. {@code
   * selvedge bench failover} measures the actual time.
   */
  private static final Duration FAILOVER_TIMEOUT = Duration.ofSeconds(12);

  /**
   * The time for which a connector must be back before it fails again. After a shorter time, edges
   * wait twice as long before they return to it.
   */
  private static final Duration FLAP_RESET_TIME = Duration.ofSeconds(7);

  /**
   * The maximum number of pings, sent 50 ms apart, that a new tunnel may lose. The connector sends
   * on the new CHILD_SA before the edge has installed it. This is a limit of the product. The gap
   * lasts about a millisecond on an idle edge, and up to 200 ms on an overloaded edge.
   */
  static final int MAX_LOST_PER_NEW_TUNNEL = 4;

  /** The time after which the carrier-grade NAT has dropped a mapping that is not kept alive. */
  private static final Duration NAT_MAPPING_EXPIRY = Duration.ofSeconds(35);

  /**
   * The result of {@link #ping} for a direct path: the device to the pod, and no hop between the
   * nodes.
   */
  private static final String DIRECT = "dev ipsec1 ttl=64";

  private static final Path EXAMPLE = LabUnderTest.checkout().resolve("examples/paths");

  /** The pairs of edges whose NAT types allow UDP hole punching; see the example's lab.yaml. */
  private static final List<String> HOLE_PUNCHED_PAIRS =
      List.of("1-2", "1-5", "2-5", "3-5", "3-6", "3-7", "6-7");

  private LabUnderTest fabric;

  @BeforeAll
  void up() {
    fabric = LabUnderTest.up("paths", EXAMPLE);
  }

  @AfterAll
  void down() {
    try (var lab = fabric) {
      assertThat(lab.clearTextPackets()).isZero();
    }
  }

  @BeforeEach
  void startFromStableLab() {
    awaitStable();
  }

  @Test
  @Order(1)
  void punchesHolesWhereNatTypesAllow() {
    awaitDirect(HOLE_PUNCHED_PAIRS);
    assertThat(describePath("edge1", "edge3")).matches("relay \\(cloud[12]\\)");
    assertThat(ping("edge1", "edge2")).contains(DIRECT);
    assertThat(listSas("edge6", "direct"))
        .as("the edges connect through the public side of their shared NAT" + " (hairpinning)")
        .containsPattern("(?m)^edge7-\\w+: .*\\n.*\\n +remote '\\w+' @ \\S+\\[24501]");
    assertThat(ping("edge6", "edge7")).contains(DIRECT);
  }

  @Test
  @Order(2)
  void punchesNewHoleWhenNatMappingChanges() {
    remapEdge2(15_500);
  }

  /** The NAT of edge6 accepts edge7's new port, so their tunnel still works in one direction. */
  @Test
  @Order(2)
  void recoversWithinTenSecondsWhenNatPortChangesUnderTraffic() {
    awaitDirect(List.of("3-7", "6-7"));
    // strongSwan follows a peer to a new port at its second IKE request. A rekey uses two.
    var children = childIds("edge7");
    children.forEach(id -> swanctl("edge7", "direct", "--rekey", "--child-id", id));
    until("edge7 has rekeyed its tunnels", () -> Collections.disjoint(children, childIds("edge7")));
    var pingers = List.of(fabric.ping("edge3", "edge7"), fabric.ping("edge6", "edge7"));
    try {
      LabUnderTest.awaitAnswered(pingers, TIMEOUT);
      fabric.run(
          "box-campus",
          "nft",
          """
          table ip remap {
            chain forget { type filter hook prerouting priority raw; udp dport 24501 drop; ct zone set 1; }
            chain in { type nat hook prerouting priority -110; ip daddr %1$s udp dport 24601 dnat to 192.168.6.17:4500; }
            chain out { type nat hook postrouting priority 90; ip saddr 192.168.6.17 udp sport 4500 snat to %1$s:24601; }
          }
          """
              .formatted(outsideAddress("box-campus")));

      assertThat(
              Await.within(
                  Duration.ofSeconds(10),
                  () ->
                      Stream.of("edge3", "edge6")
                          .allMatch(peer -> listSas(peer, "direct").contains("[24601]"))))
          .as("both peers have a tunnel to the new port")
          .isTrue();
      LabUnderTest.awaitAnswered(pingers, FAILOVER_TIMEOUT);
      awaitDirect(List.of("3-7", "6-7"));
      var reports = Pinger.stop(pingers);
      fabric.logMeasurement("changed NAT port: " + reports);
      assertThat(reports)
          .allSatisfy(report ->
              assertThat(report.lostAt()).as("lost pings, 50 ms apart").hasSizeLessThan(200));
    } finally {
      pingers.forEach(Pinger::close);
    }
    assertThat(ping("edge6", "edge7")).contains(DIRECT);
  }

  @Test
  @Order(2)
  void keepsNatMappingAliveWithoutTrafficOrProbes() {
    awaitDirect(List.of("1-2"));
    var ends = List.of(fabric.lab().process("edge1"), fabric.lab().process("edge2"));
    ends.forEach(LabNodeProcess::kill);
    try {
      Await.sleep(NAT_MAPPING_EXPIRY);
      assertThat(ping("edge1", "edge2")).contains(DIRECT);
    } finally {
      ends.forEach(LabNodeProcess::start);
    }
  }

  @ParameterizedTest
  @EnumSource(LabHostFailureMode.class)
  @Order(3)
  void failsOverToOtherConnectorAndBack(LabHostFailureMode outage) {
    var first = activeConnector("edge1");
    var other = first.equals("cloud1") ? "cloud2" : "cloud1";
    var pingers = List.of(fabric.ping("edge1", "edge3"), fabric.ping("edge1", other));
    try {
      LabUnderTest.awaitAnswered(pingers, TIMEOUT);
      outage.start(fabric.lab(), first);
      try {
        assertThat(
                Await.within(
                    FAILOVER_TIMEOUT,
                    () ->
                        activeConnector("edge1").equals(other)
                            && activeConnector("edge3").equals(other)))
            .as("both edges have failed over from %s", first)
            .isTrue();
        LabUnderTest.awaitAnswered(pingers, FAILOVER_TIMEOUT);
        fabric.logMeasurement(outage + ": " + Pinger.stop(pingers));
        pingers = List.of(fabric.ping("edge1", "edge3"), fabric.ping("edge1", other));
      } finally {
        outage.end(fabric.lab(), first);
      }
      until(
          "edge1 has returned to its first connector",
          () -> activeConnector("edge1").equals(first));
      awaitStable();
      Await.sleep(FLAP_RESET_TIME);
      var reports = Pinger.stop(pingers);
      fabric.logMeasurement(outage + ", failback: " + reports);
      assertThat(reports)
          .allSatisfy(report ->
              assertThat(report.lostAt())
                  .as(() -> report + "\n" + decisions())
                  .hasSizeLessThanOrEqualTo(MAX_LOST_PER_NEW_TUNNEL));
    } finally {
      pingers.forEach(Pinger::close);
    }
  }

  @Test
  @Order(4)
  void relaysThroughTwoConnectorsWhenEdgesShareNone() {
    var lab = fabric.lab();
    try (var relayed = fabric.ping("edge1", "edge3");
        var fromConnector = fabric.ping("cloud1", "edge1")) {
      LabUnderTest.awaitAnswered(List.of(relayed, fromConnector), FAILOVER_TIMEOUT);
      lab.cut(NetworkPartition.of("edge1", "cloud1"));
      lab.cut(NetworkPartition.of("edge3", "cloud2"));
      assertThat(
              Await.until(
                  FAILOVER_TIMEOUT,
                  () ->
                      activeConnector("edge1").equals("cloud2")
                          && activeConnector("edge3").equals("cloud1")))
          .isTrue();
      LabUnderTest.awaitAnswered(List.of(relayed, fromConnector), FAILOVER_TIMEOUT);
      fabric.logMeasurement("no common connector: " + Pinger.stop(List.of(relayed, fromConnector)));
      assertThat(ping("edge1", "edge3")).contains("dev ipsec2 ttl=62");
    } finally {
      lab.healAll();
    }
  }

  @Test
  @Order(4)
  void failsOverWhenConnectorRespondsButDoesNotForward() {
    var first = activeConnector("edge1");
    fabric.run(
        first,
        "nft",
        "table inet strict { chain each { type filter hook forward priority -10; policy drop; };"
            + " }");
    try (var relayed = fabric.ping("edge1", "edge3")) {
      until(
          "both edges have failed over from " + first,
          () ->
              Stream.of("edge1", "edge3")
                  .noneMatch(edge -> fabric.status(edge).connectors().contains(first)));
      LabUnderTest.awaitAnswered(List.of(relayed), TIMEOUT);
      fabric.logMeasurement("connector stops forwarding: " + Pinger.stop(List.of(relayed)));
    } finally {
      fabric.run(first, "nft", "delete table inet strict");
    }
    until(
        "edge1 has returned to its first connector", () -> activeConnector("edge1").equals(first));
  }

  @Test
  @Order(5)
  void fallsBackToTcpWhileUdpIsBlocked() {
    fabric.run(
        "box-office",
        "nft",
        "table inet strict { chain each { type filter hook forward priority -10; meta l4proto udp"
            + " drop; }; }");
    try {
      until(
          "the tunnels to both connectors use TCP",
          () ->
              Stream.of("cloud1", "cloud2")
                  .allMatch(connector -> describePath("edge3", connector).contains("tcp")));
      awaitStable();
      assertThat(
              fabric.run(
                  "edge3-a",
                  "ping",
                  "-c1",
                  "-W5",
                  "-s1310",
                  "-Mdo",
                  fabric.lab().podAddress("edge1-a")))
          .contains("1 received");
      assertUnreadable("cloud1", "cloud2");
    } finally {
      fabric.run("box-office", "nft", "delete table inet strict");
    }
    until(
        "the tunnels to both connectors use UDP",
        () ->
            Stream.of("cloud1", "cloud2")
                .allMatch(connector ->
                    describePath("edge3", connector).matches("direct( \\(standby\\))?")));
    awaitDirect(List.of("3-4", "3-5", "3-6", "3-7"));
  }

  @Test
  @Order(6)
  void reachesConnectorsAtCustomPorts(@TempDir Path directory) throws IOException {
    forwardPort("box-cloud1", 4567, "10.99.1.2");
    forwardPort("box-cloud2", 4568, "10.99.2.2");
    fabric
        .lab()
        .applyManifests(
            Files.writeString(
                directory.resolve("fabric.yaml"),
                Files.readString(EXAMPLE.resolve("fabric.yaml"))
                        .replace("10.99.2.2", "'10.99.2.2:4568'")
                    + "  connectorPort: 4567\n"));

    until(
        "edge1 uses only the new ports",
        () -> {
          var all = listSas("edge1", "charon");

          return all.contains("10.99.1.2[4567]")
              && all.contains("10.99.2.2[4568]")
              && !all.contains("[4500]");
        });
    awaitStable();
  }

  @Test
  @Order(7)
  void edgeRelaysAndReportsNatMappingsWithoutConnectors() {
    var lab = fabric.lab();
    try (var pinger = fabric.ping("edge1", "edge3")) {
      LabUnderTest.awaitAnswered(List.of(pinger), FAILOVER_TIMEOUT);
      lab.cut(NetworkPartition.of("cloud1", null));
      lab.cut(NetworkPartition.of("cloud2", null));
      until(
          "edge4 relays",
          () ->
              describePath("edge1", "edge3").equals("relay (edge4)")
                  && describePath("edge3", "edge1").equals("relay (edge4)"));
      LabUnderTest.awaitAnswered(List.of(pinger), FAILOVER_TIMEOUT);
      fabric.logMeasurement("no connector: " + LabUnderTest.stop(pinger));
      assertUnreadable("edge4");
      var unauthorizedPing =
          lab.netns("edge1-a").command(List.of("ping", "-c1", "-W1", lab.podAddress("edge6-a")));
      assertThat(ProcessRunner.run(unauthorizedPing, "").code()).isNotZero();
      remapEdge2(16_500);
      checkRelayAfterDirectTunnelFails();
    } finally {
      lab.healAll();
    }
    until("a connector relays", () -> describePath("edge1", "edge3").startsWith("relay (cloud"));
  }

  @Test
  @Order(8)
  void flightRecordContainsBothEndsOfFailure() {
    var flights = fabric.lab().files().resolve("nodes/edge1/data/flights").toString();
    var failover = "edge1   terminate: .*does not respond to probes, but another connector does";
    if (ProcessRunner.run(List.of("grep", "-rq", failover, flights), "").code() != 0) {
      var first = activeConnector("edge1");
      fabric.lab().cut(NetworkPartition.of("edge1", first));
      until("edge1 has failed over from " + first, () -> !activeConnector("edge1").equals(first));
      fabric.lab().healAll();
    }
    until(
        "a flight record contains events from both ends",
        () ->
            ProcessRunner.run(List.of("grep", "-rE", "  cloud[12]  (path|probes): ", flights), "")
                    .code()
                == 0);
    assertThat(ProcessRunner.runOrThrow(List.of("grep", "-rh", "", flights), ""))
        .containsPattern(failover)
        .contains("packets: ");
  }

  @Test
  @Order(9)
  void reachesEdgeAtPortOfItsPublicAddress(@TempDir Path directory) throws IOException {
    forwardPort("box-office", 4569, "192.168.3.13");
    var outside = outsideAddress("box-office");
    var nodes =
        Files.readString(EXAMPLE.resolve("nodes.yaml"))
            .replace(
                "name: edge3",
                "name: edge3\n  annotations: { fabedge.io/node-public-addresses: '%s:4569' }"
                    .formatted(outside));

    fabric.lab().applyManifests(Files.writeString(directory.resolve("nodes.yaml"), nodes));

    awaitDirect(List.of("1-3"));
    assertThat(listSas("edge1", "direct")).contains(outside + "[4569]");
    assertThat(ping("edge1", "edge3")).contains(DIRECT);
  }

  private String outsideAddress(String gateway) {
    return fabric
        .run(gateway, "ip", "-4", "-o", "address", "show", "wan")
        .replaceAll("(?s).* inet ([0-9.]+).*", "$1");
  }

  private List<String> childIds(String edge) {
    return Pattern.compile("#(\\d+), reqid \\d+, INSTALLED")
        .matcher(listSas(edge, "direct"))
        .results()
        .map(match -> match.group(1))
        .toList();
  }

  private void forwardPort(String gateway, int port, String to) {
    fabric.run(
        gateway,
        "nft",
        ("table ip portforward { chain in { type nat hook prerouting"
                + " priority dstnat; iifname wan udp dport %d dnat to %s:4500; }; }")
            .formatted(port, to));
  }

  /** Cuts the direct path between edge1 and edge2, and checks that edge4 relays their traffic. */
  private void checkRelayAfterDirectTunnelFails() {
    try (var pinger = fabric.ping("edge1", "edge2")) {
      LabUnderTest.awaitAnswered(List.of(pinger), FAILOVER_TIMEOUT);
      fabric.lab().cut(NetworkPartition.of("edge1", "edge2"));
      until(
          "edge4 relays between edge1 and edge2",
          () ->
              describePath("edge1", "edge2").equals("relay (edge4)")
                  && describePath("edge2", "edge1").equals("relay (edge4)"));
      LabUnderTest.awaitAnswered(List.of(pinger), FAILOVER_TIMEOUT);
      fabric.logMeasurement(
          "direct tunnel fails without a connector: " + LabUnderTest.stop(pinger));
    }
    assertThat(Stream.of("edge1", "edge2").map(fabric::log))
        .allMatch(log -> log.contains("the tunnel is unresponsive, but a relay edge responds"));
  }

  /**
   * Makes the carrier-grade NAT map edge2 to another port, and waits until its peers have direct
   * paths to that port.
   */
  private void remapEdge2(int port) {
    // Switching to a new conntrack zone makes the NAT forget all existing mappings.
    ProcessRunner.runOrThrow(
        List.of("ip", "netns", "exec", "selv-paths-box-carrier-outer", "nft", "-f", "-"),
        """
        insert rule inet box postrouting oifname "wan" udp sport 4500 masquerade to :%1$d
        add table inet remap
        flush table inet remap
        table inet remap { chain each { type filter hook prerouting priority raw; ct zone set %1$d; }; }
        """
            .formatted(port));
    for (var peer : List.of("edge1", "edge5")) {
      until(
          peer + " has a direct path to edge2 at port " + port,
          () ->
              listSas(peer, "direct").contains("[" + port + "]")
                  && fabric.path(peer, "edge2").equals("direct")
                  && fabric.path("edge2", peer).equals("direct")
                  && ping(peer, "edge2").contains(DIRECT));
    }
  }

  /**
   * Pings from pod to pod, and returns the device of that route and the TTL between the two nodes,
   * or the failure.
   */
  private String ping(String from, String to) {
    var lab = fabric.lab();
    var pod = lab.podAddress(to + "-a");
    var pods = lab.netns(from + "-a").run("ping", "-c1", "-W5", pod);
    var nodes =
        lab.netns(from).run("ping", "-c1", "-W5", lab.fabric().member(to).fabricAddress()).out();
    return pods.code() != 0
        ? pods.out()
        : (lab.netns(from).run("ip", "route", "get", pod).out() + nodes)
            .replaceAll("(?s).*(dev \\S+).*( ttl=\\d+).*", "$1$2");
  }

  private void assertUnreadable(String... relays) {
    var lab = fabric.lab();
    try (var capture = new RelayPacketCapture(lab, List.of(relays))) {
      assertThat(
              capture.sees(
                  "between-nodes",
                  lab.netns("edge1"),
                  lab.fabric().member("edge3").fabricAddress()))
          .isTrue();
      assertThat(capture.sees("between-pods", lab.netns("edge1-a"), lab.podAddress("edge3-a")))
          .isFalse();
    }
  }

  /** Waits until all nodes are healthy and edge1 and edge3 use their preferred connectors. */
  private void awaitStable() {
    var recentProblems = new LinkedHashSet<String>();
    BooleanSupplier stable =
        () -> {
          var problems = new TreeMap<>(fabric.lab().unhealthyNodes());
          for (var edge : List.of("edge1", "edge3")) {
            if (!problems.containsKey(edge) && !fabric.status(edge).usesPreferredConnector()) {
              problems.put(edge, "connectors " + fabric.status(edge).document().get("connectors"));
            }
          }
          problems.forEach((node, reason) -> recentProblems.addLast(node + ": " + reason));
          return problems.isEmpty();
        };
    assertThat(Await.until(TIMEOUT, stable))
        .as(() ->
            "recent problems, newest first: "
                + recentProblems.reversed().stream().limit(8).toList())
        .isTrue();
  }

  private void awaitDirect(List<String> pairs) {
    for (var pair : pairs) {
      var ends = Stream.of(pair.split("-", -1)).map(number -> "edge" + number).toList();
      until(
          "edges " + pair + " have a direct path",
          () ->
              fabric.path(ends.getFirst(), ends.getLast()).equals("direct")
                  && fabric.path(ends.getLast(), ends.getFirst()).equals("direct"));
    }
  }

  private void until(String description, BooleanSupplier condition) {
    assertThat(Await.until(TIMEOUT, condition))
        .as(() -> description + "\n" + fabric.lab().snapshot().table())
        .isTrue();
  }

  /**
   * Returns the last 40 tunnel decisions in the logs of edge1, edge3 and the connectors, in
   * chronological order.
   */
  private String decisions() {
    var all =
        Stream.of("edge1", "edge3", "cloud1", "cloud2")
            .flatMap(node ->
                fabric
                    .log(node)
                    .lines()
                    .filter(line ->
                        line.contains("TunnelPathController") && line.contains("connection="))
                    .map(line -> line + " at " + node))
            .sorted()
            .toList();
    return String.join("\n", all.subList(Math.max(0, all.size() - 40), all.size()));
  }

  private String listSas(String node, String daemon) {
    return swanctl(node, daemon, "--list-sas");
  }

  private String swanctl(String node, String daemon, String... arguments) {
    var uri =
        "unix://%s/nodes/%s/data/%s/charon.vici".formatted(fabric.lab().files(), node, daemon);
    return fabric.run(
        node,
        Stream.of(List.of("swanctl"), List.of(arguments), List.of("--uri", uri))
            .flatMap(List::stream)
            .toArray(String[]::new));
  }

  private String activeConnector(String edge) {
    return fabric.status(edge).connectors().stream().findFirst().orElse("none");
  }

  private String describePath(String node, String peer) {
    return tunnel(node, peer).describePath();
  }

  private NodeStatusReply.Tunnel tunnel(String node, String peer) {
    return Objects.requireNonNull(fabric.status(node).tunnel(peer));
  }
}
