// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.Cut;
import io.selvedge.lab.Exec;
import io.selvedge.lab.NodeAnswer;
import io.selvedge.lab.NodeProcess;
import io.selvedge.lab.Outage;
import io.selvedge.lab.Pinger;
import io.selvedge.testkit.ResetAfterFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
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
 * Tests NAT traversal and connector failover while pings are running, with two connectors and an edge behind each type of NAT.
 */
@Tag("alone")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lab")
@ExtendWith(ResetAfterFailure.class)
class PathsIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /**
     * The time allowed for a failover, which is well below that of dead peer detection. {@code selvedge bench failover} measures the actual time.
     */
    private static final Duration SOON = Duration.ofSeconds(12);

    /**
     * The time for which a connector must be back before it fails again. After a shorter time, edges wait twice as long before they return to it.
     */
    private static final Duration FORGIVEN = Duration.ofSeconds(7);

    /**
     * The maximum number of pings, sent 50 ms apart, that a new tunnel may lose. The connector sends on the new CHILD_SA before the edge has installed it. This is a limit of the product; see "Packet loss when a tunnel is replaced" in docs/paths.md.
     */
    static final int MAX_LOST_PER_NEW_TUNNEL = 4;

    /**
     * The time after which the carrier-grade NAT has dropped a mapping that is not kept alive.
     */
    private static final Duration FORGOTTEN = Duration.ofSeconds(35);

    /**
     * The TTL of a ping reply that has passed through the two nodes and no relay.
     */
    private static final String DIRECT = "ttl=62";

    private static final Path EXAMPLE = LabUnderTest.checkout().resolve("examples/paths");

    /**
     * The pairs of edges whose NAT types allow UDP hole punching; see the example's lab.yaml.
     */
    private static final List<String> PUNCHED =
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
        awaitCalm();
    }

    @Test
    @Order(1)
    void n5_holesComeAboutWhereTheNatsLetThem() {
        awaitDirect(PUNCHED);
        assertThat(way("edge1", "edge3")).matches("relay \\(cloud[12]\\)");
        assertThat(ping("edge1", "edge2")).contains(DIRECT);
        assertThat(associations("edge6", "direct"))
                .as("the edges connect through the public side of their shared NAT" + " (hairpinning)")
                .containsPattern("remote 'edge7' @ \\S+\\[24501]");
        assertThat(ping("edge6", "edge7")).contains(DIRECT);
    }

    @Test
    @Order(2)
    void n5_aMappingThatChangesIsPunchedAnew() {
        remapEdge2(15_500);
    }

    @Test
    @Order(2)
    void n5_aHoleOutlastsTheTimeOutOfItsNatWhileNobodyTalksOrProbes() {
        awaitDirect(List.of("1-2"));
        var ends = List.of(fabric.lab().process("edge1"), fabric.lab().process("edge2"));
        ends.forEach(NodeProcess::kill);
        try {
            Await.pass(FORGOTTEN);
            assertThat(ping("edge1", "edge2")).contains(DIRECT);
        } finally {
            ends.forEach(NodeProcess::start);
        }
    }

    @ParameterizedTest
    @EnumSource(Outage.class)
    @Order(3)
    void n7_anotherConnectorTakesOverAndTheFirstGetsItsEdgesBack(Outage outage) {
        var first = carrier("edge1");
        var other = first.equals("cloud1") ? "cloud2" : "cloud1";
        var pingers = List.of(fabric.ping("edge1", "edge3"), fabric.ping("edge1", other));
        try {
            LabUnderTest.untilAnswered(pingers, PATIENCE);
            outage.begin(fabric.lab(), first);
            try {
                assertThat(
                                Await.within(
                                        SOON,
                                        () ->
                                                carrier("edge1").equals(other)
                                                        && carrier("edge3").equals(other)))
                        .as("both edges have failed over from %s", first)
                        .isTrue();
                LabUnderTest.untilAnswered(pingers, SOON);
                fabric.figure(outage + ": " + Pinger.stop(pingers));
                pingers = List.of(fabric.ping("edge1", "edge3"), fabric.ping("edge1", other));
            } finally {
                outage.end(fabric.lab(), first);
            }
            until("edge1 has returned to its first connector", () -> carrier("edge1").equals(first));
            awaitCalm();
            Await.pass(FORGIVEN);
            var reports = Pinger.stop(pingers);
            fabric.figure(outage + ", failback: " + reports);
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
    void n7_edgesThatHaveNoConnectorInCommonTalkByBoth() {
        var lab = fabric.lab();
        try (var relayed = fabric.ping("edge1", "edge3");
                var behind = fabric.ping("cloud1", "edge1")) {
            LabUnderTest.untilAnswered(List.of(relayed, behind), SOON);
            lab.cut(Cut.of("edge1", "cloud1"));
            lab.cut(Cut.of("edge3", "cloud2"));
            assertThat(
                            Await.until(
                                    SOON,
                                    () ->
                                            carrier("edge1").equals("cloud2")
                                                    && carrier("edge3").equals("cloud1")))
                    .isTrue();
            LabUnderTest.untilAnswered(List.of(relayed, behind), SOON);
            fabric.figure("no common connector: " + Pinger.stop(List.of(relayed, behind)));
            assertThat(ping("edge1", "edge3")).contains("ttl=60");
        } finally {
            lab.healAll();
        }
    }

    @Test
    @Order(4)
    void n7_aConnectorThatAnswersAndForwardsNothingIsLeft() {
        var first = carrier("edge1");
        fabric.run(
                first,
                "nft",
                "table inet strict { chain each { type filter hook forward priority -10; policy drop; }; }");
        try (var relayed = fabric.ping("edge1", "edge3")) {
            until(
                    "both edges have failed over from " + first,
                    () ->
                            Stream.of("edge1", "edge3")
                                    .noneMatch(edge ->
                                            fabric.status(edge).connectors().contains(first)));
            LabUnderTest.untilAnswered(List.of(relayed), PATIENCE);
            fabric.figure("connector stops forwarding: " + Pinger.stop(List.of(relayed)));
        } finally {
            fabric.run(first, "nft", "delete table inet strict");
        }
        until("edge1 has returned to its first connector", () -> carrier("edge1").equals(first));
    }

    @Test
    @Order(5)
    void n17_whereUdpIsDroppedTunnelsGoByTcpUntilItIsBack() {
        fabric.run(
                "box-office",
                "nft",
                "table inet strict { chain each { type filter hook forward priority -10; meta l4proto udp drop; }; }");
        try {
            until(
                    "the tunnels to both connectors use TCP",
                    () ->
                            Stream.of("cloud1", "cloud2")
                                    .allMatch(
                                            connector -> way("edge3", connector).contains("tcp")));
            awaitCalm();
            assertThat(
                            fabric.run(
                                    "edge3-a",
                                    "ping",
                                    "-c1",
                                    "-W5",
                                    "-s1372",
                                    "-Mdo",
                                    fabric.lab().podAddress("edge1-a")))
                    .contains("1 received");
        } finally {
            fabric.run("box-office", "nft", "delete table inet strict");
        }
        until(
                "the tunnels to both connectors use UDP",
                () ->
                        Stream.of("cloud1", "cloud2")
                                .allMatch(connector ->
                                        way("edge3", connector)
                                                .matches("direct( \\(standby\\))?")));
        awaitDirect(List.of("3-4", "3-5", "3-6", "3-7"));
    }

    @Test
    @Order(6)
    void n4_connectorsAreReachedAtAnotherPort(@TempDir Path folder) throws IOException {
        forward("box-cloud1", 4567, "10.99.1.2");
        forward("box-cloud2", 4568, "10.99.2.2");
        fabric.lab()
                .applyManifests(
                        Files.writeString(
                                folder.resolve("fabric.yaml"),
                                Files.readString(EXAMPLE.resolve("fabric.yaml"))
                                                .replace("10.99.2.2", "'10.99.2.2:4568'")
                                        + "  connectorPort: 4567\n"));

        until(
                "edge1 uses only the new ports",
                () -> {
                    var all = associations("edge1", "charon");

                    return all.contains("10.99.1.2[4567]")
                            && all.contains("10.99.2.2[4568]")
                            && !all.contains("[4500]");
                });
        awaitCalm();
    }

    @Test
    @Order(7)
    void n5_withoutAnyConnectorAnEdgeRelaysAndTellsMappingsWithinItsCommunity() {
        var lab = fabric.lab();
        try (var pinger = fabric.ping("edge1", "edge3")) {
            LabUnderTest.untilAnswered(List.of(pinger), SOON);
            lab.cut(Cut.of("cloud1", null));
            lab.cut(Cut.of("cloud2", null));
            until(
                    "edge4 relays",
                    () ->
                            way("edge1", "edge3").equals("relay (edge4)")
                                    && way("edge3", "edge1").equals("relay (edge4)"));
            LabUnderTest.untilAnswered(List.of(pinger), SOON);
            fabric.figure("no connector: " + LabUnderTest.stop(pinger));
            var stranger =
                    lab.netns("edge1-a")
                            .command(List.of("ping", "-c1", "-W1", lab.podAddress("edge6-a")));
            assertThat(Exec.run(stranger, "").code()).isNotZero();
            remapEdge2(16_500);
            relaysPastADeadTunnel();
        } finally {
            lab.healAll();
        }
        until("a connector relays", () -> way("edge1", "edge3").startsWith("relay (cloud"));
    }

    @Test
    @Order(8)
    void r7_whatBothEndsSawOfAFailureIsInOneFile() {
        var flights = fabric.lab().files().resolve("nodes/edge1/data/flights").toString();
        var failover = "edge1   terminate: .*silent, while another connector answers";
        if (Exec.run(List.of("grep", "-rq", failover, flights), "").code() != 0) {
            var first = carrier("edge1");
            fabric.lab().cut(Cut.of("edge1", first));
            until("edge1 has failed over from " + first, () -> !carrier("edge1").equals(first));
            fabric.lab().healAll();
        }
        until(
                "a flight record contains events from both ends",
                () ->
                        Exec.run(
                                                List.of(
                                                        "grep",
                                                        "-rE",
                                                        "  cloud[12]  (path|probes): ",
                                                        flights),
                                                "")
                                        .code()
                                == 0);
        assertThat(Exec.must(List.of("grep", "-rh", "", flights), ""))
                .containsPattern(failover)
                .contains("packets: ");
    }

    @Test
    @Order(9)
    void anEdgeIsReachedAtThePortOfItsPublicAddress(@TempDir Path folder) throws IOException {
        forward("box-office", 4569, "192.168.3.13");
        var outside =
                fabric.run("box-office", "ip", "-4", "-o", "address", "show", "wan")
                        .replaceAll("(?s).* inet ([0-9.]+).*", "$1");
        var nodes =
                Files.readString(EXAMPLE.resolve("nodes.yaml"))
                        .replace(
                                "name: edge3",
                                "name: edge3\n  annotations: { fabedge.io/node-public-addresses: '%s:4569' }"
                                        .formatted(outside));

        fabric.lab().applyManifests(Files.writeString(folder.resolve("nodes.yaml"), nodes));

        awaitDirect(List.of("1-3"));
        assertThat(associations("edge1", "direct")).contains(outside + "[4569]");
        assertThat(ping("edge1", "edge3")).contains(DIRECT);
    }

    private void forward(String box, int port, String to) {
        fabric.run(
                box,
                "nft",
                ("table ip portforward { chain in { type nat hook prerouting" + " priority dstnat; iifname wan udp dport %d dnat to %s:4500; }; }")
                        .formatted(port, to));
    }

    /**
     * Cuts the direct path between edge1 and edge2, and checks that edge4 relays their traffic.
     */
    private void relaysPastADeadTunnel() {
        try (var pinger = fabric.ping("edge1", "edge2")) {
            LabUnderTest.untilAnswered(List.of(pinger), SOON);
            fabric.lab().cut(Cut.of("edge1", "edge2"));
            until(
                    "edge4 relays between edge1 and edge2",
                    () ->
                            way("edge1", "edge2").equals("relay (edge4)")
                                    && way("edge2", "edge1").equals("relay (edge4)"));
            LabUnderTest.untilAnswered(List.of(pinger), SOON);
            fabric.figure("direct tunnel fails without a connector: " + LabUnderTest.stop(pinger));
        }
        assertThat(Stream.of("edge1", "edge2").map(fabric::log))
                .allMatch(log -> log.contains("silent, while an edge that relays answers"));
    }

/**
     * Makes the carrier-grade NAT map edge2 to another port, and waits until its peers have direct paths to that port.
     */
    private void remapEdge2(int port) {
        // Switching to a new conntrack zone makes the NAT forget all existing mappings.
        Exec.must(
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
                            associations(peer, "direct").contains("[" + port + "]")
                                    && fabric.path(peer, "edge2").equals("direct")
                                    && fabric.path("edge2", peer).equals("direct")
                                    && ping(peer, "edge2").contains(DIRECT));
        }
    }

    /**
     * Sends one ping from pod to pod and returns the output of ping(8).
     */
    private String ping(String from, String to) {
        var lab = fabric.lab();
        return Exec.run(
                        lab.netns(from + "-a")
                                .command(List.of("ping", "-c1", "-W5", lab.podAddress(to + "-a"))),
                        "")
                .out();
    }

    /**
     * Waits until all nodes are healthy and edge1 and edge3 use their preferred connectors.
     */
    private void awaitCalm() {
        var lately = new LinkedHashSet<String>();
        BooleanSupplier calm =
                () -> {
                    var why = new TreeMap<>(fabric.lab().notCarrying());
                    for (var edge : List.of("edge1", "edge3")) {
                        if (!why.containsKey(edge) && !fabric.status(edge).isOnItsBestConnector()) {
                            why.put(
                                    edge,
                                    "connectors "
                                            + fabric.status(edge).document().get("connectors"));
                        }
                    }
                    why.forEach((node, reason) -> lately.addLast(node + ": " + reason));
                    return why.isEmpty();
                };
        assertThat(Await.until(PATIENCE, calm))
                .as(() -> "recent problems, newest first: " + lately.reversed().stream().limit(8).toList())
                .isTrue();
    }

    private void awaitDirect(List<String> pairs) {
        for (var pair : pairs) {
            var ends = Stream.of(pair.split("-", -1)).map(number -> "edge" + number).toList();
            until(
                    "edges " + pair + " have a direct path",
                    () ->
                            fabric.path(ends.getFirst(), ends.getLast()).equals("direct")
                                    && fabric.path(ends.getLast(), ends.getFirst())
                                            .equals("direct"));
        }
    }

    private void until(String what, BooleanSupplier holds) {
        assertThat(Await.until(PATIENCE, holds))
                .as(() -> what + "\n" + fabric.lab().snapshot().table())
                .isTrue();
    }

    /**
     * Returns the last 40 tunnel decisions in the logs of edge1, edge3 and the connectors, in chronological order.
     */
    private String decisions() {
        var all =
                Stream.of("edge1", "edge3", "cloud1", "cloud2")
                        .flatMap(node ->
                                fabric.log(node)
                                        .lines()
                                        .filter(line ->
                                                line.contains("PathController")
                                                        && line.contains("connection="))
                                        .map(line -> line + " at " + node))
                        .sorted()
                        .toList();
        return String.join("\n", all.subList(Math.max(0, all.size() - 40), all.size()));
    }

    private String associations(String node, String daemon) {
        return fabric.run(
                node,
                "swanctl",
                "--list-sas",
                "--uri",
                "unix://%s/nodes/%s/data/%s/charon.vici"
                        .formatted(fabric.lab().files(), node, daemon));
    }

    private String carrier(String edge) {
        return fabric.status(edge).connectors().stream().findFirst().orElse("none");
    }

    private String way(String node, String peer) {
        return tunnel(node, peer).way();
    }

    private NodeAnswer.Tunnel tunnel(String node, String peer) {
        return Objects.requireNonNull(fabric.status(node).tunnel(peer));
    }
}
