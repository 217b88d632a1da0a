// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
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
 * Tests interference with a node by other software on its host, such as network managers, VPNs and daemons. The node must restore its own resources within seconds and report conflicting foreign resources. Requires root.
 */
@Tag("lab")
class HostileHostIT extends HostileHost {
    private static final int DOWNLOAD = 100_000;

    @Override
    String name() {
        return "hostile";
    }

    @Test
    void aNetworkManagerRemovesRulesAndRoutesItDoesNotKnow() {
        var before = routing("edge1");
        heals(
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

    /**
     * Removes routes and rules one at a time, and then again while the node is stopped.
     */
    @Test
    void aNetworkManagerRemovesWhatTheDaemonsLaid() {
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
        fabric.awaitCalm();
        assertRoutes("edge1", before);
    }

    private void assertRoutes(String node, List<String> expected) {
        var _ = Await.until(HEALED, () -> routing(node).equals(expected));
        assertThat(routing(node)).isEqualTo(expected);
    }

    /**
     * Returns the node's routing rules and routes, without the source addresses that the IKE daemons are free to choose.
     */
    private List<String> routing(String node) {
        return (run(node, "ip rule show") + run(node, "ip -4 route show table all"))
                .lines()
                .map(line -> line.replaceFirst("proto static src \\S+", "proto static"))
                .sorted()
                .toList();
    }

    @Test
    void aTunnelDeviceIsDeleted() {
        heals("ipsec0 deleted", "ip link del ipsec0");
        heals("ipsec1 deleted", "ip link del ipsec1");
        run("cloud1", "ip link del ipsec0");
        heals("the connector's ipsec0 deleted");
    }

    /**
     * Installs the routing rules of wg-quick(8), which would send pod traffic to the uplink.
     */
    @Test
    void aVpnTakesAllAndAFirewallIsReloaded() {
        var way = "ip route %s " + run("ip route show default").strip() + " table 51820";
        var all = "ip rule %s not fwmark 51820 table 51820";
        var near = "ip rule %s table main suppress_prefixlength 0";
        try (var _ = foreign("edge1", way.formatted("add"), way.formatted("del"));
                var _ = foreign("edge1", all.formatted("add"), all.formatted("del"))) {
            heals("a VPN captures all traffic");
            try (var talk = fabric.ping("edge1", "edge4")) {
                LabUnderTest.untilAnswered(List.of(talk), SOON);
                heals("nftables ruleset flushed", "nft flush ruleset");
                assertThat(Await.until(HEALED, () -> run("nft list tables").contains("selvedge\n")))
                        .isTrue();
            }
            try (var _ = foreign("edge1", near.formatted("add"), near.formatted("del"))) {
                heals("a VPN rule consults the main table first");
            }
        }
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
                "bridge address replaced",
                "ip address flush dev cni0",
                "ip address add 10.42.7.1/24 dev cni0");
    }

    @Test
    void theBridgeIsDeletedUnderItsPods() {
        heals("bridge deleted", "ip link del cni0");
    }

    /**
     * The frozen daemons are never resumed, so the node must replace them.
     */
    @Test
    void anIkeDaemonHangs() throws IOException {
        for (var name : List.of("charon", "direct")) {
            var frozen = fabric.daemon("edge1", name);
            heals(name + " frozen", "kill -STOP " + frozen.pid());
            assertThat(Await.within(HEALED, () -> !frozen.isAlive())).as("%s has exited", name).isTrue();
        }
        var both = List.of(fabric.daemon("edge1", "charon"), fabric.daemon("edge1", "direct"));
        heals(
                "both frozen",
                "kill -STOP %d %d".formatted(both.getFirst().pid(), both.getLast().pid()));
        assertThat(Await.within(HEALED, () -> both.stream().noneMatch(ProcessHandle::isAlive)))
                .isTrue();
    }

    @Test
    void theListenerToTheKernelIsStopped() {
        var monitor =
                run("ip netns pids " + fabric.lab().netns("edge1").name())
                        .lines()
                        .flatMap(pid -> ProcessHandle.of(Long.parseLong(pid)).stream())
                        .filter(each ->
                                each.info().commandLine().orElse("").contains("ip -o monitor"))
                        .findFirst()
                        .orElseThrow();
        heals("ip monitor stopped", "kill -STOP " + monitor.pid(), "ip link set ipsec0 down");
        assertThat(Await.until(HEALED, () -> !monitor.isAlive())).isTrue();
    }

    /**
     * Deletes two files in a row to show that they are recreated sooner than by the periodic resync.
     */
    @Test
    void ourFilesAreDeleted() throws IOException {
        var node = fabric.lab().files().resolve("nodes/edge1");
        for (var name : List.of("cni/net.d/10-selvedge.conflist", "data/boot.nft")) {
            var file = node.resolve(name);
            var before = Files.readString(file);
            Files.delete(file);
            assertThat(Await.until(HEALED, () -> Files.exists(file))).as(name).isTrue();
            assertThat(file).hasContent(before);
        }
    }

    /**
     * With such a route, from a VPN for example, probes still succeed but half of the peer's pods are unreachable.
     */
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

    /**
     * Adds a device such as Docker's bridge with an address that the node also has. The JDK then cannot leave a multicast group on that device.
     */
    @Test
    void somebodyElsesDeviceComesAndGoes() {
        try (var _ =
                foreign("edge1", "ip link add docker0 up type bridge", "ip link del docker0")) {
            run("ip address add 10.244.1.1/24 dev docker0");
            assertSaid("edge1", "10.244.1.0/24");
        }
        assertThat(Await.until(SOON, () -> fabric.status("edge1").isWell()))
                .as(() -> faults("edge1").toList().toString())
                .isTrue();
    }

    /**
     * A site may also number its hosts from 10.0.0.0/8. Both those hosts and the cloud must stay reachable.
     */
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
            // Packets of the LAN are counted as cleartext, because their addresses are in the
            // cluster CIDR.
            inClear = fabric.clearTextPackets();
        }
    }

    /**
     * A carrier-grade NAT assigns customer addresses from the same prefix that the fabric has chosen.
     */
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
            inClear = fabric.clearTextPackets(); // The uplink's own packets are counted as
                                                 // cleartext too.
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

    /**
     * Applies the new pod CIDR, then checks that the old pod is reported and that a new pod is reachable.
     */
    private void renumber(Path nodes, String range) {
        var former = fabric.lab().podAddress("edge3-a");
        fabric.lab().applyManifests(nodes);
        assertSaid("edge3", former);
        fabric.lab().mishaps().restart("edge3-a", null, true);
        assertThat(fabric.lab().podAddress("edge3-a")).startsWith(range);
        assertAnswers("cloud1-a", fabric.lab().podAddress("edge3-a"));
    }

    /**
     * No router sends an ICMP error. The node must discover the path MTU, report it, and stop sending larger packets.
     */
    @Test
    void aPathTakesOnlySmallPackets() throws IOException {
        try (var _ = hole("wan");
                var _ = hole("box-plant-a");
                var _ = hole("box-edge4");
                var _ = hole("box-cloud")) {
            restart(); // Otherwise the next path MTU search is minutes away.
            assertThat(
                            Await.until(
                                    Duration.ofSeconds(90),
                                    () -> fault("edge1", "edge4").contains("bytes are lost")))
                    .as(fault("edge1", "edge4"))
                    .isTrue();
            assertThat(run("ip route show table 219"))
                    .containsPattern("10.244.4.0/24 .* mtu 12\\d\\d");
            assertThat(download())
                    .as("download from a peer that may not know the path MTU yet")
                    .hasSize(DOWNLOAD);
        } finally {
            restart();
        }
    }

    /**
     * Downloads data over TCP from the pod of edge4 to the pod of edge1.
     */
    private String download() throws IOException {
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

    private Foreign hole(String router) {
        var rules =
                """
                add table inet hole
                add chain inet hole sizes { type filter hook forward priority 0; }
                add rule inet hole sizes meta length > 1300 drop
                """;
        return foreign(router, "nft " + rules, "nft delete table inet hole");
    }

    private void restart() throws IOException {
        fabric.lab().process("edge1").kill();
        fabric.lab().process("edge1").start();
    }

    /**
     * The container runtime starts pods before the node agent. Until the agent runs, only the firewall that the boot unit loads protects the host.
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
            assertThat(counted).as("cleartext packets before the node agent starts").isEqualTo(inClear);
            LabUnderTest.untilAnswered(List.of(toCloud, toEdge), SOON);
            fabric.figure("pods answer %.1f s after the node agent started at boot".formatted(since(started)));
        }
    }

    /**
     * Must run last, and so have the last name in alphabetical order: afterwards edge1 sends cleartext like any other host.
     */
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
        assertThat(run("ip rule").lines())
                .allMatch(rule -> rule.matches("\\d+:\tfrom all lookup (local|main|default)"));
        assertThat(run("ip route show table all proto 83")).isEmpty();
        assertThat(run("ip -br link")).doesNotContain("selvedge", "ipsec", "cni0").contains("eth0");
        assertThat(files.resolve("cni/net.d")).isEmptyDirectory();
        inClear = fabric.clearTextPackets();
    }

    private String netns() {
        return fabric.lab().netns("edge1").name();
    }

    /**
     * Kills the JVM and the given IKE daemons without a clean shutdown.
     */
    private void powerOff(String node, String... daemons) throws IOException {
        fabric.lab().process(node).kill();
        for (var name : daemons) {
            var daemon = fabric.daemon(node, name);
            daemon.destroyForcibly();
            daemon.onExit().join();
        }
    }

    /**
     * Another IKE daemon bound the ports first at boot. The node must take them over when that daemon exits.
     */
    @ParameterizedTest
    @CsvSource({"edge1, charon direct", "cloud1, charon"})
    void thePortsOfIkeAreTaken(String node, String daemons) throws IOException {
        powerOff(node, daemons.split(" ", -1));
        var thief = hold(node, 500, 4500);
        try {
            fabric.lab().process(node).start();
            assertSaid(node, "UDP port");
            assertThat(faults(node)).anyMatch(it -> it.contains("process " + thief.pid()));
            assertAnswers(
                    "edge1-a",
                    fabric.lab().podAddress(node.equals("edge1") ? "cloud1-a" : "edge4-a"));
        } finally {
            thief.destroyForcibly();
        }
        long freed = System.nanoTime();
        fabric.awaitCalm();
        fabric.figure(
                "IKE ports released on %s: all paths optimal after %.1f s"
                        .formatted(node, since(freed)));
    }

    private Process hold(String node, int... ports) throws IOException {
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
    private void heals(String what, String... commands) {
        Stream.of(commands).forEach(this::run);
        long done = System.nanoTime();
        try (var toCloud = fabric.ping("edge1", "cloud1");
                var toEdge = fabric.ping("edge1", "edge4")) {
            LabUnderTest.untilAnswered(List.of(toCloud, toEdge), HEALED);
        }
        fabric.figure("%s: recovered after %.1f s".formatted(what, since(done)));
        fabric.awaitCalm();
    }
}
