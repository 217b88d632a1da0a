// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.lab.Await;
import io.selvedge.lab.Cut;
import io.selvedge.lab.LabSession;
import io.selvedge.lab.LabTopology;
import io.selvedge.lab.Pinger;
import io.selvedge.testkit.ResetAfterFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a sequence of events at one site. First a host is added and then revoked as if stolen. Next the certificates expire and their CA is replaced. Finally the site loses its uplink and power and restarts with new addresses, so that two edges with a stored Community must find each other over the LAN alone. Requires root.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lab")
@ExtendWith(ResetAfterFailure.class)
class LanIT {
    private static final Duration SOON = Duration.ofSeconds(60);
    private static final Duration PROMISED = Duration.ofSeconds(30);
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /**
     * The old and the new address of each edge at the site.
     */
    private static final Map<String, List<String>> MOVES =
            Map.of(
                    "edge1", List.of("192.168.50.11", "192.168.50.21"),
                    "edge2", List.of("192.168.50.12", "192.168.50.22"));

    @TempDir private Path folder = Path.of("");

    @SuppressWarnings("NullAway.Init") // initialized by up() before any test runs
    private static LabUnderTest fabric;

    @BeforeAll
    static void up() {
        fabric = LabUnderTest.up("lan");
        fabric.calm();
    }

    @AfterAll
    static void down() {
        try (var ended = fabric) {
            assertThat(ended.clearTextPackets()).as("cleartext packets during all tests").isZero();
            assertThat(ended.log("edge1"))
                    .as("the JVM reports no errors about its options")
                    .doesNotContain("[error]");
        }
    }

    @Test
    @Order(1)
    void aMachineIsAddedAndRevokedWhileItIsAway() throws IOException, InterruptedException {
        long began = System.nanoTime();
        assertThat(selvedge("lab", "add", "edge5", "--site", "plant-a", "--community", "line-1"))
                .contains("edge5 is a node, and its pods reach all that they may");
        fabric.figure("host added in %.1f s".formatted(since(began)));
        fabric.look();
        var friends = List.of(fabric.ping("edge5", "edge1"), fabric.ping("edge4", "edge5"));
        LabUnderTest.untilAnswered(friends, SOON);
        friends.forEach(Pinger::close);

        fabric.lab().cut(Cut.of("edge5", null));
        assertThat(selvedge("revoke", "edge5")).contains("of edge5 is revoked");
        assertThat(Await.until(SOON, () -> peersOf("edge5").isEmpty())).isTrue();
        fabric.lab().healAll();
        var pings = List.of(fabric.ping("edge5", "edge1"), fabric.ping("edge4", "edge5"));
        fabric.lab().process("edge5").kill();
        fabric.lab().process("edge5").start();
        assertThat(Await.until(PROMISED, () -> fabric.lab().status("edge5") != null)).isTrue();
        Await.pass(Duration.ofSeconds(4));
        assertThat(Pinger.stop(pings))
                .allSatisfy(report -> assertThat(report.lost()).isEqualTo(report.sent()));
        assertThat(peersOf("edge5")).as("nodes with a tunnel to the revoked node").isEmpty();
        assertThat(selvedge("diff", "--delete", "community/line-1"))
                .as("the revoked node has no connectivity left to lose")
                .contains("edge1")
                .doesNotContain("edge5");

        assertThat(selvedge("lab", "remove", "edge5")).contains("edge5 is gone");
        fabric.look();
        fabric.calm();
    }

    private String selvedge(String... command) throws IOException, InterruptedException {
        var words = new ArrayList<>(List.of(command));
        words.addAll(List.of("--lab", fabric.lab().name()));
        var forked = ForkedSelvedge.start(folder.resolve("output"), words.toArray(String[]::new));
        assertThat(forked.process().waitFor(150, TimeUnit.SECONDS)).isTrue();
        assertThat(forked.process().exitValue()).as(forked.said()).isZero();
        return forked.said();
    }

    /**
     * Returns the nodes that have a tunnel to the given peer.
     */
    private static List<String> peersOf(String peer) {
        return fabric.lab().topology().nodes().stream()
                .map(LabTopology.Node::name)
                .filter(node -> !node.equals(peer) && !fabric.path(node, peer).equals("none"))
                .toList();
    }

    /**
     * Uses certificates that are valid for 20 seconds.
     */
    @Test
    @Order(2)
    void certificatesAndTheirCaAreReplacedUnderPing() throws IOException, InterruptedException {
        var lab = fabric.lab();
        Files.writeString(
                LabSession.authorityConfig(lab.name()),
                "selvedge.node.authority.certificate-lifetime = 20s\n",
                StandardOpenOption.APPEND);
        lab.process("cloud1").kill();
        lab.process("cloud1").start();
        var renewed = lab.files().resolve("nodes/edge1/enrolment/node.crt");
        await().atMost(PATIENCE).until(() -> Files.exists(renewed));
        fabric.calm();
        var pings = List.of(fabric.ping("edge1", "edge2"), fabric.ping("edge3", "cloud1"));
        lab.cut(Cut.of("plant-a", null));
        await().atMost(PATIENCE)
                .until(() -> fabric.ask("edge1", "status").contains("certificate ran out"));
        lab.healAll();
        long healed = System.nanoTime();
        await().atMost(PATIENCE)
                .until(() -> !fabric.ask("edge1", "status").contains("certificate ran out"));
        fabric.figure(
                "expired certificate renewed %.1f s after the cut was healed"
                        .formatted(since(healed)));

        assertThat(selvedge("authority", "rollover")).contains("believe no other");
        fabric.ask("edge1", "restart-cluster");
        var before = Files.readString(renewed);
        await("the certificate is renewed over a new connection")
                .atMost(PATIENCE)
                .until(() -> !Files.readString(renewed).equals(before));
        assertThat(Pinger.stop(pings)).allSatisfy(report -> assertThat(report.lost()).isZero());
    }

    @Test
    @Order(3)
    void neighboursMeetAtNewAddressesByAnnouncementsAlone() throws IOException {
        fabric.lab().cut(Cut.of("plant-a", null));
        for (var edge : MOVES.keySet()) {
            powerOff(edge);
            move(edge);
        }
        deafen();
        MOVES.keySet().forEach(edge -> fabric.lab().process(edge).start());
        long started = System.nanoTime();
        assertThat(Await.until(PROMISED, LanIT::bothAnswer)).isTrue();
        assertThat(Await.within(Duration.ofSeconds(3), LanIT::met))
                .as("the edges connected while announcements were blocked")
                .isFalse();

        fabric.run("box-plant-a", "nft", "delete", "table", "bridge", "blocked");
        long heard = System.nanoTime();
        var pings = List.of(fabric.ping("edge1", "edge2"), fabric.ping("edge2", "edge1"));
        assertThat(Await.until(PROMISED, LanIT::met)).as("the edges connected over the LAN").isTrue();
        LabUnderTest.untilAnswered(pings, PROMISED);
        fabric.figure(
                ("isolated site: pods connected %.1f s after announcements were" + " unblocked, %.1f s after").formatted(since(heard), since(started)) + " the start (guarantee: 30 s)");
        assertThat(Duration.ofNanos(System.nanoTime() - started)).isLessThan(PROMISED);
        pings.forEach(Pinger::close);
        theyKnowWhereTheOtherIs();
    }

    private static void theyKnowWhereTheOtherIs() {
        assertThat(Await.until(SOON, () -> held("edge1").equals(held("edge2"))))
                .as("%s and %s", held("edge1"), held("edge2"))
                .isTrue();
        // IKE SAs that were initiated to the old addresses are deleted shortly afterwards.
        assertThat(Await.until(SOON, () -> MOVES.values().stream().allMatch(LanIT::isKnownAnew)))
                .as(associations("edge1"))
                .isTrue();
    }

    private static boolean isKnownAnew(List<String> addresses) {
        var known = associations("edge1");
        return known.contains(addresses.getLast()) && !known.contains(addresses.getFirst());
    }

    private static boolean bothAnswer() {
        return MOVES.keySet().stream().noneMatch(edge -> held(edge).isEmpty());
    }

    /**
     * Kills the JVM and the IKE daemons without a clean shutdown.
     */
    private static void powerOff(String edge) throws IOException {
        fabric.lab().process(edge).kill();
        for (var daemon : List.of("charon", "direct")) {
            var process = fabric.daemon(edge, daemon);
            process.destroyForcibly();
            process.onExit().join();
        }
    }

    private static void move(String edge) {
        var addresses = MOVES.getOrDefault(edge, List.of());
        ip(edge, "address del %s/24 dev eth0".formatted(addresses.getFirst()));
        ip(edge, "address add %s/24 dev eth0".formatted(addresses.getLast()));
        ip(edge, "route add default via 192.168.50.1");
    }

    private static void ip(String node, String arguments) {
        fabric.run(node, ("ip " + arguments).split(" "));
    }

    /**
     * Makes the site's switch drop LAN announcements until the nftables table is deleted.
     */
    private static void deafen() {
        for (var line :
                List.of(
                        "add table bridge blocked",
                        "add chain bridge blocked seen { type filter hook forward priority -160; }",
                        "add rule bridge blocked seen udp dport 7947 counter drop")) {
            fabric.run("box-plant-a", "nft", line);
        }
    }

    private static boolean met() {
        return fabric.path("edge1", "edge2").equals("lan")
                && fabric.path("edge2", "edge1").equals("lan");
    }

    /**
     * Returns the digests of the per-node scopes that an edge stores, or an empty map if the edge does not respond.
     */
    private static Map<String, String> held(String edge) {
        var held = new TreeMap<String, String>();
        var status = fabric.lab().status(edge);
        if (status != null && status.document().get("digests") instanceof Map<?, ?> digests) {
            digests.forEach((scope, digest) -> held.put(scope.toString(), digest.toString()));
        }
        held.keySet().removeIf(scope -> !scope.startsWith("node:"));
        return held;
    }

    /**
     * Returns the listing of the IKE SAs of an edge's direct tunnels, including their addresses.
     */
    private static String associations(String edge) {
        var vici = fabric.lab().files().resolve("nodes/%s/data/direct/charon.vici".formatted(edge));
        return fabric.run(edge, "swanctl", "--list-sas", "--uri", "unix://" + vici);
    }

    private static double since(long start) {
        return (System.nanoTime() - start) / 1e9;
    }
}
