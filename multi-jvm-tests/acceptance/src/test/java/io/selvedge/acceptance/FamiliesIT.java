// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.Cut;
import io.selvedge.lab.Pinger;
import io.selvedge.testkit.ResetAfterFailure;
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
 * Tests a fabric with several cluster CIDRs and both IP families. Some nodes have only one family, and the connector has no IPv6. Requires root.
 * <p>The tests run in the order of their names. The test that disables IPv6 on a host must run last.
 */
@TestMethodOrder(MethodOrderer.MethodName.class)
@Tag("lab")
@ExtendWith(ResetAfterFailure.class)
class FamiliesIT {
    private static final Duration SOON = Duration.ofSeconds(150);

    private static final Map<String, String> PODS =
            Map.of(
                    "10.244.1.0/24", "10.246.1.0/24, \"fd00:244:0:1::/64\"",
                    "10.244.2.0/24", "10.246.2.0/24",
                    "10.244.3.0/24", "10.244.3.0/24, \"fd00:244:0:3::/64\"",
                    "10.244.4.0/24", "10.244.4.0/24, \"fd00:244:0:4::/64\"");

    @TempDir private static Path folder = Path.of("");

    @SuppressWarnings("NullAway.Init") // initialized by up() before any test runs
    private static LabUnderTest fabric;

    @BeforeAll
    static void up() throws IOException {
        for (var name : List.of("lab.yaml", "communities.yaml", "fabric.yaml", "nodes.yaml")) {
            var text = Files.readString(LabUnderTest.examples().resolve(name));
            for (var pods : PODS.entrySet()) {
                text = text.replace("[" + pods.getKey() + "]", "[" + pods.getValue() + "]");
            }
            Files.writeString(folder.resolve(name), text);
        }
        fabric(", 10.246.0.0/16, \"fd00:244::/48\"");
        fabric = LabUnderTest.up("families", folder);
    }

    private static void fabric(String more) throws IOException {
        var file = LabUnderTest.examples().resolve("fabric.yaml");
        var text = Files.readString(file).replace("[10.244.0.0/16]", "[10.244.0.0/16" + more + "]");
        assertThat(text).contains(more);
        Files.writeString(folder.resolve("fabric.yaml"), text);
    }

    @AfterAll
    static void down() {
        try (var ended = fabric) {
            assertThat(ended.clearTextPackets()).as("cleartext packets during all tests").isZero();
        }
    }

    @Test
    void allReachEachOtherAndAnIntentThatIsTakenBackChangesNothing() throws IOException {
        assertThat(fabric.lab().awaitCarrying(SOON)).as("%s", fabric.lab().notCarrying()).isTrue();
        var pings =
                List.of(
                        fabric.ping("edge1", "edge2"),
                        fabric.ping("edge1", "edge4"),
                        fabric.ping("edge2", "cloud1"),
                        six("edge1", "edge4"),
                        six("edge4", "edge3"));
        LabUnderTest.untilAnswered(pings, SOON);

        fabric(", 10.246.0.0/16, 10.247.0.0/16, \"fd00:244::/48\"");
        fabric.lab().applyManifests(folder.resolve("fabric.yaml"));
        assertThat(Await.until(SOON, () -> guards("10.247.0.0/16"))).isTrue();
        fabric(", 10.246.0.0/16, \"fd00:244::/48\"");
        fabric.lab().applyManifests(folder.resolve("fabric.yaml"));
        assertThat(Await.until(SOON, () -> !guards("10.247.0.0/16"))).isTrue();
        LabUnderTest.untilAnswered(pings, SOON);
        assertThat(fabric.lab().awaitCarrying(SOON)).as("%s", fabric.lab().notCarrying()).isTrue();

        fabric.lab().cut(Cut.of("edge1", "edge4"));
        LabUnderTest.untilAnswered(pings, SOON);
        pings.forEach(Pinger::close);
    }

    /**
     * Damages managed devices in ways that remove neither the device nor an address that is a separate resource of the plan.
     */
    @Test
    void aDeviceOfOursIsImpaired() {
        assertThat(fabric.lab().awaitCarrying(SOON)).as("%s", fabric.lab().notCarrying()).isTrue();
        var mishaps =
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
        for (var mishap : mishaps.lines().toList()) {
            fabric.run("edge1", "bash", "-ec", mishap);
            long done = System.nanoTime();
            try (var cloud = fabric.ping("edge1", "cloud1");
                    var edge = six("edge4", "edge1")) {
                LabUnderTest.untilAnswered(List.of(cloud, edge), HostileHost.HEALED);
            }
            fabric.figure(
                    "%s: recovered after %.1f s".formatted(mishap, (System.nanoTime() - done) / 1e9));
        }
        assertThat(fabric.lab().awaitCarrying(SOON)).as("%s", fabric.lab().notCarrying()).isTrue();
    }

    @Test
    void aFirewallThatDropsOneFamilyIsNamed() {
        assertThat(fabric.lab().awaitCarrying(SOON)).as("%s", fabric.lab().notCarrying()).isTrue();
        fabric.run("edge4", "ip6tables", "-P", "FORWARD", "DROP");
        assertThat(Await.until(SOON, () -> sixIsDropped("edge1", "FORWARD")))
                .as("%s", fabric.status("edge4"))
                .isTrue();
        fabric.run("edge4", "ip6tables", "-P", "FORWARD", "ACCEPT");
        assertThat(fabric.lab().awaitCarrying(SOON)).as("%s", fabric.lab().notCarrying()).isTrue();
    }

    @Test
    void aFirewallThatDropsNeighbourDiscoveryIsNamed() {
        assertThat(fabric.lab().awaitCarrying(SOON)).as("%s", fabric.lab().notCarrying()).isTrue();
        fabric.run("edge4", "ip6tables", "-P", "INPUT", "DROP");
        try {
            fabric.run("edge4", "ip", "-6", "neighbour", "flush", "dev", "cni0");
            assertThat(Await.until(SOON, () -> sixIsDropped("edge1", "INPUT")))
                    .as(() -> fabric.status("edge4").toString())
                    .isTrue();
        } finally {
            fabric.run("edge4", "ip6tables", "-P", "INPUT", "ACCEPT");
        }
    }

    private static boolean sixIsDropped(String peer, String chain) {
        var tunnel = fabric.status("edge4").tunnel(peer);
        return tunnel != null
                && tunnel.health().equals("degraded")
                && tunnel.fault().contains("chain " + chain + " of table ip6 filter");
    }

    /**
     * Some distributions and hardening guides disable IPv6. Established tunnels keep both families until they are rekeyed, so the peers report the tunnel as degraded.
     */
    @Test
    void withoutIpv6AHostGoesOnWithIpv4() throws IOException {
        var edge4 = fabric.lab().process("edge4");
        edge4.kill();
        fabric.run("edge4", "sysctl", "-qw", "net.ipv6.conf.all.disable_ipv6=1");
        edge4.start();
        var pings = List.of(fabric.ping("edge1", "edge4"), fabric.ping("edge4", "cloud1"));
        LabUnderTest.untilAnswered(pings, SOON);
        pings.forEach(Pinger::close);
        assertThat(Await.until(SOON, () -> isWell("edge4"))).isTrue();
        assertThat(Await.until(SOON, () -> health("edge3", "edge4").equals("degraded"))).isTrue();
        assertThat(health("edge1", "edge2")).isEqualTo("healthy");
    }

    private static boolean isWell(String node) {
        var status = fabric.lab().status(node);
        return status != null && status.isWell();
    }

    private static String health(String node, String peer) {
        var status = fabric.lab().status(node);
        var tunnel = status == null ? null : status.tunnel(peer);
        return tunnel == null ? "none" : tunnel.health();
    }

    private static boolean guards(String cluster) {
        return fabric.run("edge1", "ip", "route", "show", "type", "unreachable").contains(cluster);
    }

    private static Pinger six(String from, String to) {
        var words = fabric.run(to + "-a", "ip", "-6", "-o", "address", "show", "scope", "global");
        var address = words.substring(words.indexOf("fd00"), words.indexOf('/'));
        return Pinger.start(from + "->" + to, fabric.lab().netns(from + "-a"), null, address);
    }
}
