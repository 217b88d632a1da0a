// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.Exec;
import io.selvedge.lab.NodeAnswer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * What a host's other inhabitants do to a node: network managers, firewalls, daemons. What is ours
 * is healed within seconds; what is theirs is named. Needs root.
 */
@TestMethodOrder(MethodOrderer.MethodName.class)
class HostileHostIT {
    /** The promise is 5 s on a machine of its own; here many nodes and tests share two cores. */
    private static final Duration HEALED = Duration.ofSeconds(15);

    private static final Duration SOON = Duration.ofSeconds(30);

    /** How often TCP is tried with a peer whose pings are answered. */
    private static final Duration TCP_TRIED = Duration.ofMinutes(1);

    private static final int DOWNLOAD = 100_000;

    @SuppressWarnings("NullAway.Init") // by up(), before any test
    private static LabUnderTest fabric;

    /** What was counted that had to be. */
    private static long inClear;

    @BeforeAll
    static void up() {
        fabric = LabUnderTest.up("hostile");
    }

    @AfterAll
    static void down() {
        fabric.close();
    }

    @BeforeEach
    void calm() {
        fabric.awaitCalm();
    }

    @AfterEach
    void nothingWentInClearText() {
        long before = inClear;
        inClear = fabric.clearTextPackets();
        assertThat(inClear).as("packets outside ESP").isEqualTo(before);
    }

    @Test
    void aNetworkManagerRemovesRulesAndRoutesItDoesNotKnow() {
        heals(
                "rules and routes removed",
                "ip rule flush",
                "ip rule add priority 32766 lookup main",
                "ip route flush table 219",
                "ip route flush table 220",
                "ip route flush table 221",
                "ip route flush proto 83");
    }

    @Test
    void aTunnelDeviceIsDeleted() {
        heals("ipsec0 deleted", "ip link del ipsec0");
        heals("ipsec1 deleted", "ip link del ipsec1");
    }

    @Test
    void forwardingIsSwitchedOff() {
        heals("ip_forward off", "sysctl -qw net.ipv4.ip_forward=0");
        for (var device : List.of("cni0", "ipsec0", "ipsec1")) {
            heals(
                    "forwarding off on " + device,
                    "sysctl -qw net.ipv4.conf.%s.forwarding=0".formatted(device));
        }
    }

    @Test
    void theBridgeLosesItsAddress() {
        heals(
                "bridge with another address",
                "ip address flush dev cni0",
                "ip address add 10.42.7.1/24 dev cni0");
    }

    @Test
    void theBridgeIsDeletedUnderItsPods() {
        heals("bridge deleted", "ip link del cni0");
    }

    /** Never thawed: another one takes its place. */
    @Test
    void anIkeDaemonHangs() throws IOException {
        for (var name : List.of("charon", "direct")) {
            var frozen = fabric.daemon("edge1", name);
            heals(name + " frozen", "kill -STOP " + frozen.pid());
            assertThat(Await.within(HEALED, () -> !frozen.isAlive())).as("%s ended", name).isTrue();
        }
    }

    @Test
    void aFirewallDropsWhatIsForwardedAndIsNamed() {
        var chain = "chain FORWARD of table ip filter (its policy)";
        try (var _ = foreign("edge1", "iptables -P FORWARD DROP", "iptables -P FORWARD ACCEPT")) {
            assertNamed("edge1", "edge4", chain);
            assertNamed("edge1", "cloud1", chain);
        }
        assertThat(Await.until(SOON, () -> fabric.status("edge1").isWell())).isTrue();

        var firewalld =
                """
                add table inet firewalld
                add chain inet firewalld filter_FORWARD { type filter hook forward priority 10; }
                add rule inet firewalld filter_FORWARD ct state established,related accept
                add rule inet firewalld filter_FORWARD reject with icmpx admin-prohibited
                """;
        try (var _ = foreign("edge1", "nft " + firewalld, "nft delete table inet firewalld")) {
            assertNamed("edge1", "edge4", "chain filter_FORWARD of table inet firewalld");
            assertThat(
                            Await.until(
                                    SOON,
                                    () -> !tunnel("edge4", "edge1").health().equals("carries")))
                    .as("what the firewall knows still passes, and the peer is not misled by it")
                    .isTrue();
        }
        assertThat(Await.until(SOON, () -> fabric.status("edge1").isWell())).isTrue();

        try (var _ =
                foreign(
                        "edge1",
                        "iptables -A FORWARD -p tcp -j DROP",
                        "iptables -D FORWARD -p tcp -j DROP")) {
            assertThat(
                            Await.until(
                                    TCP_TRIED.plus(SOON.multipliedBy(3)),
                                    () -> fault("edge1", "edge4").contains("chain FORWARD")))
                    .as("pings pass, and nothing that pods do: %s", tunnel("edge1", "edge4"))
                    .isTrue();
        }
        assertThat(Await.until(SOON, () -> fabric.status("edge1").isWell())).isTrue();
    }

    /** Nothing tells edge1 of it but its own pod, which gets no answer. */
    @Test
    void anothersFirewallDropsTcpAlone() {
        var open = ": </dev/tcp/%s/7".formatted(fabric.lab().podAddress("edge4-a"));
        try (var _ =
                foreign(
                        "edge4",
                        "iptables -A FORWARD -p tcp -j DROP",
                        "iptables -D FORWARD -p tcp -j DROP")) {
            long began = System.nanoTime();
            // Again and again: after a sign, as the test before may have given, a node rests.
            assertThat(
                            Await.until(
                                    SOON.multipliedBy(2),
                                    () ->
                                            !succeeds(
                                                            "edge1-a", "timeout", "1.5", "bash",
                                                            "-c", open)
                                                    && fault("edge1", "edge4").contains("TCP")))
                    .as("%s", tunnel("edge1", "edge4"))
                    .isTrue();
            fabric.figure("TCP dropped by a peer, named after %.1f s".formatted(since(began)));
        }
        assertThat(Await.until(SOON, () -> fabric.status("edge1").isWell())).isTrue();
    }

    /** The cloud says which chain it is, and edges that it is not on their side. */
    @Test
    void theConnectorsFirewallDropsIke() {
        var drop = "iptables -%s INPUT -p udp -m multiport --dports 500,4500 -j DROP";
        try (var talk = fabric.ping("edge1", "cloud1")) {
            try (var _ = foreign("cloud1", drop.formatted("A"), drop.formatted("D"))) {
                assertFault("cloud1", "edge1", "chain INPUT");
                assertFault("edge1", "cloud1", "do not pass");
            }
            LabUnderTest.untilAnswered(List.of(talk), SOON);
        }
    }

    /** All that pods see is the longer way: the relay carries. */
    @Test
    void anEdgesFirewallDropsIkeAndADirectPathIsMissed() {
        var drop = "iptables -%s INPUT -p udp -m multiport --dports 500,4500 -j DROP";
        try (var _ = foreign("edge4", drop.formatted("I"), drop.formatted("D"))) {
            assertThat(
                            Await.until(
                                    Duration.ofMinutes(2),
                                    () ->
                                            fault("edge4", "edge1").contains("chain INPUT")
                                                    && fault("edge1", "edge4")
                                                            .contains("10.99.4.2")))
                    .as("%s, %s", tunnel("edge4", "edge1"), tunnel("edge1", "edge4"))
                    .isTrue();
            assertThat(tunnel("edge4", "edge1").health()).isEqualTo("carries");
        }
    }

    /** A VPN's, say: probes still pass, and half of a peer's pods are cut off. */
    @Test
    void somebodyElsesRouteLeadsPodsAway() {
        try (var _ =
                foreign(
                        "edge1",
                        "ip route add 10.244.4.128/26 dev eth0 table 219",
                        "ip route del 10.244.4.128/26 table 219")) {
            assertSaid("edge1", "10.244.4.128/26");
        }
        assertThat(Await.until(SOON, () -> fabric.status("edge1").isWell())).isTrue();
    }

    /** A plant numbers its machines from 10/8, too: they are reached, and so is the cloud. */
    @Test
    void theLanLiesInTheClusterCidr() {
        var address = "ip address %s 10.244.77.%d/24 dev %s";
        try (var _ =
                        foreign(
                                "edge1",
                                address.formatted("add", 2, "eth0"),
                                address.formatted("del", 2, "eth0"));
                var _ =
                        foreign(
                                "box-plant-a",
                                address.formatted("add", 1, "lan"),
                                address.formatted("del", 1, "lan"))) {
            assertSaid("edge1", "10.244.77");
            for (var from : List.of("edge1", "edge1-a")) {
                assertAnswers(from, "10.244.77.1");
            }
            assertThat(answers("edge1-a", fabric.lab().podAddress("cloud1-a"))).isTrue();
        } finally {
            // The LAN's own count, for they are from the fabric's prefix.
            inClear = fabric.clearTextPackets();
        }
    }

    /** A carrier's NAT numbers its customers from the very prefix that the fabric drew. */
    @Test
    void theUplinkLiesInTheFabricCidr() {
        var own = fabric.lab().fabric().member("edge3").fabricAddress();
        var carrier = own.replaceFirst("\\d+\\.\\d+$", "200.");
        var edge = fabric.lab().netns("edge3");
        var modem = "ip link add modem type veth peer name wwan0 netns " + edge.name();
        var nat =
                """
                add table ip carrier
                add chain ip carrier out { type nat hook postrouting priority srcnat - 1; }
                add rule ip carrier out iifname modem masquerade
                """;
        try (var _ = foreign("wan", modem, "ip link del modem");
                var _ = foreign("wan", "nft " + nat, "nft delete table ip carrier")) {
            fabric.lab()
                    .netns("wan")
                    .ip(
                            List.of(
                                    "address add %s1/24 dev modem".formatted(carrier),
                                    "link set modem up"));
            edge.ip(
                    List.of(
                            "address add %s2/24 dev wwan0".formatted(carrier),
                            "link set wwan0 up",
                            "route replace default via %s1 dev wwan0".formatted(carrier),
                            "link set eth0 down"));

            assertSaid("edge3", carrier + "0/24");
            assertAnswers("edge3", carrier + "1");
            assertAnswers("edge3-a", fabric.lab().podAddress("cloud1-a"));
        } finally {
            edge.ip(List.of("link set eth0 up", "route replace default via 192.168.60.1"));
            inClear = fabric.clearTextPackets(); // The uplink's own, as of a LAN.
        }
    }

    @Test
    void aNodeIsGivenAnotherPodCidr(@TempDir Path folder) throws IOException {
        var nodes = LabUnderTest.examples().resolve("nodes.yaml");
        var renumbered = Files.readString(nodes).replace("10.244.3.0/24", "10.244.33.0/24");
        try {
            renumber(Files.writeString(folder.resolve("nodes.yaml"), renumbered), "10.244.33.");
        } finally {
            renumber(nodes, "10.244.3.");
        }
    }

    /** The pod of before is named, and a new one is reached. */
    private static void renumber(Path nodes, String range) {
        var former = fabric.lab().podAddress("edge3-a");
        fabric.lab().applyManifests(nodes);
        assertSaid("edge3", former);
        fabric.lab().mishaps().restart("edge3-a", null, true);
        assertThat(fabric.lab().podAddress("edge3-a")).startsWith(range);
        assertAnswers("cloud1-a", fabric.lab().podAddress("edge3-a"));
    }

    private static void assertSaid(String node, String words) {
        assertThat(Await.until(SOON, () -> faults(node).anyMatch(it -> it.contains(words))))
                .as(() -> words + " among " + faults(node).toList())
                .isTrue();
    }

    private static void assertAnswers(String from, String address) {
        assertThat(Await.until(SOON.multipliedBy(2), () -> answers(from, address)))
                .as("%s answers %s", address, from)
                .isTrue();
    }

    private static boolean answers(String from, String address) {
        return succeeds(from, "ping", "-c1", "-W1", address);
    }

    private static boolean succeeds(String from, String... command) {
        return Exec.run(fabric.lab().netns(from).command(List.of(command)), "").code() == 0;
    }

    /** And no router says so: what is too large is found, named, and not sent. */
    @Test
    void aPathTakesOnlySmallPackets() throws IOException {
        try (var _ = hole("wan");
                var _ = hole("box-plant-a");
                var _ = hole("box-edge4");
                var _ = hole("box-cloud")) {
            restart(); // Or it would look again only in minutes.
            assertThat(
                            Await.until(
                                    Duration.ofSeconds(90),
                                    () -> fault("edge1", "edge4").contains("bytes are lost")))
                    .as(fault("edge1", "edge4"))
                    .isTrue();
            assertThat(run("ip route show table 219"))
                    .containsPattern("10.244.4.0/24 .* mtu 12\\d\\d");
            assertThat(download())
                    .as("from a peer that may know nothing of it yet")
                    .hasSize(DOWNLOAD);
        } finally {
            restart();
        }
    }

    /** By TCP, from the pod of edge4 to that of edge1. */
    private static String download() throws IOException {
        var serve =
                List.of("socat", "TCP-LISTEN:9000,reuseaddr", "SYSTEM:yes | head -c " + DOWNLOAD);
        var server = new ProcessBuilder(fabric.lab().netns("edge4-a").command(serve)).start();
        try {
            var from =
                    "TCP:%s:9000,retry=100,interval=0.1"
                            .formatted(fabric.lab().podAddress("edge4-a"));
            return fabric.run("edge1-a", "timeout", "30", "socat", "-u", from, "-");
        } finally {
            server.destroyForcibly();
        }
    }

    private static Foreign hole(String router) {
        var rules =
                """
                add table inet hole
                add chain inet hole sizes { type filter hook forward priority 0; }
                add rule inet hole sizes meta length > 1300 drop
                """;
        return foreign(router, "nft " + rules, "nft delete table inet hole");
    }

    private static void restart() throws IOException {
        fabric.lab().process("edge1").kill();
        fabric.lab().process("edge1").start();
    }

    /**
     * The runtime starts pods before the node: all that the machine has then is what its boot unit
     * loads.
     */
    @Test
    void aMachineBootsClosed() {
        fabric.lab().mishaps().switchOff("edge1");
        fabric.lab().mishaps().switchOnPods("edge1", false);

        try (var toCloud = fabric.ping("edge1", "cloud1");
                var toEdge = fabric.ping("edge1", "edge4")) {
            Await.pass(Duration.ofSeconds(2));
            long counted = fabric.clearTextPackets();
            long started = System.nanoTime();
            fabric.lab().process("edge1").start();
            assertThat(counted).as("before the node is there").isEqualTo(inClear);
            LabUnderTest.untilAnswered(List.of(toCloud, toEdge), SOON);
            fabric.figure("booted: pods answer after %.1f s".formatted(since(started)));
        }
    }

    /** The last of all: from here on edge1 talks in clear text, as any host. */
    @Test
    void uninstallingLeavesNoTrace() throws IOException, InterruptedException {
        fabric.lab().process("edge1").kill();
        var files = fabric.lab().files().resolve("nodes/edge1");
        var said =
                ForkedSelvedge.start(
                        List.of("nsenter", "--net=" + Path.of("/run/netns", netns())),
                        files.resolve("uninstall.log"),
                        "node",
                        "uninstall",
                        "--config",
                        files.resolve("node.conf").toString());
        assertThat(said.process().waitFor()).as(said.said()).isZero();
        assertThat(run("nft list tables")).isEmpty();
        assertThat(run("ip rule").lines()).hasSize(2);
        assertThat(run("ip route show table all proto 83")).isEmpty();
        assertThat(run("ip -br link")).doesNotContain("selvedge", "ipsec", "cni0").contains("eth0");
        assertThat(files.resolve("cni/net.d")).isEmptyDirectory();
        inClear = fabric.clearTextPackets();
    }

    private static String netns() {
        return fabric.lab().netns("edge1").name();
    }

    /** The JVM and the IKE daemons end without a word. */
    private static void powerOff() throws IOException {
        fabric.lab().process("edge1").kill();
        for (var name : List.of("charon", "direct")) {
            var daemon = fabric.daemon("edge1", name);
            daemon.destroyForcibly();
            daemon.onExit().join();
        }
    }

    /** Another IKE daemon was first at boot; when it goes, the node takes its ports again. */
    @Test
    void thePortsOfIkeAreTaken() throws IOException {
        powerOff();
        var thief = hold(500, 4500);
        try (var toCloud = fabric.ping("edge1", "cloud1")) {
            fabric.lab().process("edge1").start();
            LabUnderTest.untilAnswered(List.of(toCloud), SOON);
            assertSaid("edge1", "UDP port");
            assertThat(faults("edge1")).anyMatch(it -> it.contains("process " + thief.pid()));
        } finally {
            thief.destroyForcibly();
        }
        long freed = System.nanoTime();
        fabric.awaitCalm();
        fabric.figure(
                "ports of IKE free again: all paths at their best after %.1f s"
                        .formatted(since(freed)));
    }

    private static Process hold(int... ports) throws IOException {
        var sockets = new StringBuilder("use IO::Socket::INET; my @held;");
        for (int port : ports) {
            sockets.append(
                    " push @held, IO::Socket::INET->new(Proto=>'udp', LocalPort=>%d) or die;"
                            .formatted(port));
        }
        var command = List.of("perl", "-e", sockets + " sleep 600;");
        return new ProcessBuilder(fabric.lab().netns("edge1").command(command)).start();
    }

    private static Stream<String> faults(String node) {
        var status = fabric.lab().status(node);
        return status == null ? Stream.of() : status.faults().values().stream();
    }

    private static void assertNamed(String node, String peer, String culprit) {
        assertThat(
                        Await.until(
                                SOON,
                                () -> {
                                    var tunnel = tunnel(node, peer);
                                    return tunnel.health().equals("dead")
                                            && tunnel.fault().contains(culprit);
                                }))
                .as("%s", tunnel(node, peer))
                .isTrue();
    }

    private static String fault(String node, String peer) {
        var status = fabric.lab().status(node);
        var tunnel = status == null ? null : status.tunnel(peer);
        return tunnel == null ? "does not answer yet" : tunnel.fault();
    }

    private static void assertFault(String node, String peer, String words) {
        assertThat(Await.until(SOON, () -> fault(node, peer).contains(words)))
                .as(fault(node, peer))
                .isTrue();
    }

    private static NodeAnswer.Tunnel tunnel(String node, String peer) {
        return Objects.requireNonNull(fabric.status(node).tunnel(peer));
    }

    /** Does it to edge1, whose pod then reaches the cloud and another edge again. */
    private static void heals(String what, String... commands) {
        Stream.of(commands).forEach(HostileHostIT::run);
        long done = System.nanoTime();
        try (var toCloud = fabric.ping("edge1", "cloud1");
                var toEdge = fabric.ping("edge1", "edge4")) {
            LabUnderTest.untilAnswered(List.of(toCloud, toEdge), HEALED);
        }
        fabric.figure("%s: healed after %.1f s".formatted(what, since(done)));
        fabric.awaitCalm();
    }

    private static double since(long start) {
        return (System.nanoTime() - start) / 1e9;
    }

    private static String run(String command) {
        return run("edge1", command);
    }

    private static String run(String where, String command) {
        return fabric.run(where, command.split(" ", -1));
    }

    /** What somebody else did to a host: undone even if a test fails, for the next one's sake. */
    @FunctionalInterface
    private interface Foreign extends AutoCloseable {
        @Override
        void close();
    }

    private static Foreign foreign(String where, String command, String undo) {
        run(where, command);
        return () -> run(where, undo);
    }
}
