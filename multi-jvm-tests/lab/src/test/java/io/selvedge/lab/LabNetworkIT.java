// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.testkit.FixtureResetExtension;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests a real lab network of two sites behind NAT and two public sites, without running any nodes.
 * Requires root.
 */
@Tag("lab")
@ExtendWith(FixtureResetExtension.class)
class LabNetworkIT {
    private static final LabPaths PATHS = new LabPaths("labnetit");
    private static final LabNetwork NETWORK = new LabNetwork(PATHS, LabFixtures.demo());
    private static final ClearTextCounters COUNTERS =
            new ClearTextCounters(PATHS, LabFixtures.demo(), LabFixtures.protectedCidrs());

    @BeforeAll
    static void up() {
        LabNetwork.down(PATHS);
        NETWORK.up();
        COUNTERS.install();
    }

    @AfterAll
    static void down() {
        LabNetwork.down(PATHS);
        assertThat(Netns.startingWith(PATHS.namespacePrefix())).isEmpty();
    }

    @AfterEach
    void heal() {
        NETWORK.applyCuts(List.of());
    }

    @Test
    void allowsOutboundAndBlocksUnsolicitedTrafficAtNat() {
        assertThat(pingSucceeds("edge1", "192.168.50.12")).as("within the LAN").isTrue();
        assertThat(pingSucceeds("edge1", "10.99.1.2")).as("outbound through NAT").isTrue();
        assertThat(pingSucceeds("edge4", "10.99.1.2")).as("public to public").isTrue();
        assertThat(pingSucceeds("cloud1", "10.98.2.2"))
                .as("unsolicited to the NAT gateway")
                .isFalse();
        assertThat(pingSucceeds("edge4", "192.168.50.11")).as("unsolicited to the LAN").isFalse();
        assertThat(pingSucceeds("edge1", "192.168.60.13")).as("from NAT to NAT").isFalse();
    }

    @Test
    void cutWithinLanAffectsOnlyThatPair() {
        NETWORK.applyCuts(List.of(NetworkPartition.of("edge2", "edge1")));
        assertThat(pingSucceeds("edge1", "192.168.50.12")).isFalse();
        assertThat(pingSucceeds("edge2", "192.168.50.11")).isFalse();
        assertThat(pingSucceeds("edge1", "10.99.1.2")).isTrue();
        assertThat(pingSucceeds("edge2", "10.99.4.2")).isTrue();
        NETWORK.applyCuts(List.of());
        assertThat(pingSucceeds("edge1", "192.168.50.12")).isTrue();
    }

    @Test
    void cutAcrossSitesAffectsOnlyThatPair() {
        NETWORK.applyCuts(List.of(NetworkPartition.of("edge1", "edge4")));
        assertThat(pingSucceeds("edge1", "10.99.4.2")).isFalse();
        assertThat(pingSucceeds("edge2", "10.99.4.2")).isTrue();
        assertThat(pingSucceeds("edge1", "10.99.1.2")).isTrue();
        assertThat(pingSucceeds("edge1", "192.168.50.12")).isTrue();
    }

    @Test
    void isolatesSiteOrNodeCompletely() {
        NETWORK.applyCuts(
                List.of(NetworkPartition.of("cloud", null), NetworkPartition.of("edge2", null)));
        assertThat(pingSucceeds("edge1", "10.99.1.2")).isFalse();
        assertThat(pingSucceeds("edge4", "10.99.1.2")).isFalse();
        assertThat(pingSucceeds("edge1", "192.168.50.12")).isFalse();
        assertThat(pingSucceeds("edge2", "192.168.50.1")).as("to its own gateway").isFalse();
        assertThat(pingSucceeds("edge1", "10.99.4.2")).isTrue();
    }

    @Test
    void attachesAdditionalHost() {
        var topology = LabFixtures.demo().with("edge5", "plant-a");
        var network = new LabNetwork(PATHS, topology);
        network.attach(topology.node("edge5"));
        assertThat(pingSucceeds("edge5", "192.168.50.12")).as("within the LAN").isTrue();
        assertThat(pingSucceeds("edge5", "10.99.1.2")).as("outbound through NAT").isTrue();
        network.applyCuts(List.of(NetworkPartition.of("edge5", "edge2")));
        assertThat(pingSucceeds("edge5", "192.168.50.12")).isFalse();
        assertThat(pingSucceeds("edge5", "192.168.50.11")).isTrue();
        LabNetwork.destroy(List.of(PATHS.netns("edge5")));
        assertThat(pingSucceeds("edge1", "192.168.50.12"))
                .as("between the remaining hosts")
                .isTrue();
    }

    @Test
    void doesNotCountRouterRepliesToUnmasqueradedPackets() {
        var node = PATHS.netns("edge3");
        node.ip(List.of("address add 10.244.3.254/32 dev lo"));
        for (var target : List.of("192.168.60.1", "203.0.113.77")) {
            var ping = List.of("ping", "-c1", "-W0.3", "-I", "10.244.3.254", target);
            ProcessRunner.run(node.command(ping), "");
        }
        node.ip(List.of("address del 10.244.3.254/32 dev lo"));
        assertThat(ClearTextCounters.total(COUNTERS.read())).isZero();
    }

    @Test
    void countsCleartextAtEveryHop() {
        assertThat(ClearTextCounters.total(COUNTERS.read()))
                .as("the counters are zero after their self-test")
                .isZero();
        pingSucceeds("edge3", "10.244.1.7");
        assertThat(COUNTERS.read())
                .containsEntry("box-plant-b frames", 1L)
                .containsEntry("box-plant-b from-lan", 1L)
                .containsEntry("wan router", 1L)
                .containsEntry("box-plant-a from-wan", 0L);
        PATHS.netns(LabTopology.WAN).runOrThrow("nft", "reset", "counters");
        PATHS.netns("box-plant-b").runOrThrow("nft", "reset", "counters");
    }

    private static boolean pingSucceeds(String from, String to) {
        var ping = List.of("ping", "-n", "-c", "1", "-W", "0.5", to);
        return ProcessRunner.run(PATHS.netns(from).command(ping), "").code() == 0;
    }
}
