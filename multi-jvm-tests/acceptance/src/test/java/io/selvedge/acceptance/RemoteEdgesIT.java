// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.ClearTextCounters;
import io.selvedge.lab.GlobalServiceClient;
import io.selvedge.lab.LabSession;
import io.selvedge.lab.MultiClusterLab;
import io.selvedge.lab.Netns;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.Pinger;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.lab.ServiceConnectionTester;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.testkit.FixtureResetExtension;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the direct tunnel between two edges of different clusters. Both edges are behind NAT, and
 * have the same name and the same fabric address. No test may cause a clear-text packet. Requires
 * root.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lab")
@ExtendWith(FixtureResetExtension.class)
class RemoteEdgesIT {
    private static final Duration START_TIMEOUT = Duration.ofSeconds(150);
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final String NORTH = "north";
    private static final String SOUTH = "south";
    private static final List<String> CLUSTERS = List.of(NORTH, SOUTH);
    private static final String EDGE = "edge1";
    private static final String CONNECTOR = "cloud1";
    private static final String SOUTH_GATEWAY = "10.245.1.1";
    private static final String COMMUNITY =
            """
            apiVersion: fabedge.io/v1alpha1
            kind: Community
            metadata: { name: stores }
            spec: { members: [north.edge1, south.%s] }
            """;
    private static final String POLICY =
            """
            apiVersion: networking.k8s.io/v1
            kind: NetworkPolicy
            metadata: { name: from-block, namespace: default }
            spec:
              podSelector: {}
              ingress: [{ from: [{ ipBlock: { cidr: %s } }] }]
            """;
    private static final ProgressPrinter PROGRESS = new ProgressPrinter(System.out);
    private static final LabSession SESSION = LabSession.of("redge", PROGRESS);

    private static MultiClusterLab lab;

    @TempDir private Path directory = Path.of("");

    /** Starts the lab without STUN, so that the edges use the relay until a test allows it. */
    @BeforeAll
    static void up() {
        SESSION.down();
        var manifests =
                LabUnderTest.checkout()
                        .resolve("multi-jvm-tests/acceptance/src/test/resources/remote-edges");
        lab = SESSION.upClusters(manifests, START_TIMEOUT);
        lab.awaitHealthy(START_TIMEOUT);
        for (var cluster : CLUSTERS) {
            lab.cluster(cluster)
                    .netns(CONNECTOR)
                    .nft(
                            "table ip nostun { chain input { type filter hook input priority 0;"
                                    + " udp dport 3478 drop; }; }\n");
        }
        PROGRESS.print(lab.join(SOUTH, TIMEOUT));
        lab.awaitConnected(TIMEOUT);
    }

    @AfterAll
    static void down() {
        SESSION.down();
    }

    @AfterEach
    void sentNoClearText() {
        lab.host().healAll();
        var counters = lab.counters().read();
        assertThat(ClearTextCounters.total(counters)).as("clear text: %s", counters).isZero();
    }

    @Test
    @Order(1)
    void takesOverFromTheRelayWithoutLoss() {
        awaitPath("relay", "NAT mapping is not known");
        assertThat(packetsThroughConnectors()).as("on the relay").isGreaterThanOrEqualTo(40);
        assertNothingLost("the takeover", RemoteEdgesIT::connectDirectly);
        assertThat(packetsThroughConnectors()).as("on the direct path").isZero();
    }

    @Test
    @Order(2)
    void diagnosticsShowTheDirectPath() {
        connectDirectly();
        await(
                "the cloud node lists the tunnel",
                () ->
                        lab.selvedge(NORTH, "topology")
                                .matches("(?s).*edge1 +south.edge1 +direct.*"));
        assertThat(lab.selvedge(NORTH, "explain", EDGE, "south.edge1"))
                .contains("direct tunnel to the edge south.edge1");
        assertThat(lab.cluster(NORTH).requireStatus(EDGE).tunnels())
                .as("the peers for gossip and reports")
                .hasSize(1);
    }

    @Test
    @Order(2)
    void remoteEdgeReachesNoPortOfTheNode() throws IOException {
        connectDirectly();
        var server =
                edge(SOUTH)
                        .start(
                                directory.resolve("host.log"),
                                "socat",
                                "TCP4-LISTEN:2222,reuseaddr,fork",
                                "SYSTEM:echo host");
        try {
            for (var port : Map.of(2222, "host", 30_080, "south-pod").entrySet()) {
                await(
                        "a local pod reaches port " + port.getKey(),
                        () ->
                                port.getValue()
                                        .equals(call(pod(SOUTH), SOUTH_GATEWAY, port.getKey())));
                // As on the relay, a NodePort without a backend for the client is refused.
                var closed = port.getKey() == 30_080 ? ServiceConnectionTester.REFUSED : "";
                for (var client : List.of(pod(NORTH), edge(NORTH))) {
                    assertThat(call(client, SOUTH_GATEWAY, port.getKey()))
                            .as("port %d from %s", port.getKey(), client)
                            .isEqualTo(closed);
                }
            }
        } finally {
            server.destroyForcibly().onExit().join();
        }
    }

    @Test
    @Order(2)
    void trafficSelectorsContainOnlyThePodCidrs() {
        connectDirectly();
        assertThat(swanctl(SOUTH, "--list-sas").lines().map(String::strip))
                .contains("local  10.245.1.0/24", "remote 10.244.1.0/24");
    }

    @Test
    @Order(2)
    void networkPolicyAppliesToTheDirectPath() {
        connectDirectly();
        var south = lab.cluster(SOUTH);
        try {
            south.applyManifest("policy.yaml", POLICY.formatted("10.244.9.0/24"));
            await("the policy denies the pod", () -> callSouth().isEmpty());
            south.applyManifest("policy.yaml", POLICY.formatted("10.244.1.0/24"));
            await("the policy allows the pod", () -> callSouth().equals("south-pod"));
            assertThat(packetsThroughConnectors()).isZero();
        } finally {
            south.deleteManifest("policy.yaml", POLICY);
        }
    }

    @Test
    @Order(3)
    void fallsBackToTheRelayAndReturns() {
        connectDirectly();
        try (var ping = ping(NORTH, SOUTH)) {
            LabUnderTest.awaitAnswered(List.of(ping), TIMEOUT);
            lab.host().cut(NetworkPartition.of("north-store", "south-store"));
            awaitPath("relay", "");
            LabUnderTest.awaitAnswered(List.of(ping), TIMEOUT);
            PROGRESS.print("FIGURE the fallback: " + LabUnderTest.stop(ping));
        }
        lab.host().healAll();
        assertNothingLost("the return", RemoteEdgesIT::connectDirectly);
    }

    @Test
    @Order(4)
    void staysUpWithoutBothClouds() {
        connectDirectly();
        var client = new GlobalServiceClient(lab.cluster(NORTH), "north-pod");
        client.awaitServedBy("web.default.svc.global", "south-pod");
        assertNothingLost(
                "the loss of both clouds",
                () -> {
                    lab.host().cut(NetworkPartition.of("north-cloud", null));
                    lab.host().cut(NetworkPartition.of("south-cloud", null));
                    CLUSTERS.forEach(RemoteEdgesIT::awaitConnectorLost);
                });
        client.awaitServedBy("web.default.svc.global", "south-pod");
        assertNothingLost("rekeying", RemoteEdgesIT::rekey);
        for (var cluster : CLUSTERS) {
            assertNothingLost(
                    "a restart of the agent in " + cluster,
                    () -> {
                        lab.cluster(cluster).process(EDGE).kill();
                        lab.cluster(cluster).process(EDGE).start();
                        awaitPath("direct", "");
                    });
        }
        for (var cluster : CLUSTERS) {
            var faults = lab.cluster(cluster).faultInjector();
            faults.powerOff(EDGE);
            faults.powerOn(EDGE, false);
            await("the tunnel returns after a reboot in " + cluster, RemoteEdgesIT::reaches);
            awaitConnectorLost(cluster);
            client.awaitServedBy("web.default.svc.global", "south-pod");
        }
    }

    @Test
    @Order(5)
    void endsWithTheCommunityTheMembershipAndTheKey() {
        lab.awaitHealthy(START_TIMEOUT);
        connectDirectly();
        lab.host().applyManifest("communities.yaml", COMMUNITY.formatted("connector"));
        CLUSTERS.forEach(RemoteEdgesIT::awaitNoTunnel);
        lab.host().applyManifest("communities.yaml", COMMUNITY.formatted(EDGE));
        connectDirectly();

        // The other edge receives neither change, like an edge that ignores it.
        var uninformed = NetworkPartition.of("south-cloud", "south-store");
        lab.host().cut(uninformed);
        lab.selvedge(NORTH, "cluster", "remove", SOUTH);
        awaitNoTunnel(NORTH);
        lab.host().healAll();
        lab.join(SOUTH, TIMEOUT);
        lab.awaitConnected(TIMEOUT);
        connectDirectly();

        lab.host().cut(uninformed);
        lab.selvedge(SOUTH, "revoke", "--yes", EDGE);
        awaitNoTunnel(NORTH);
    }

    private static void connectDirectly() {
        CLUSTERS.forEach(cluster ->
                lab.cluster(cluster)
                        .netns(CONNECTOR)
                        .nft("table ip nostun\ndelete table ip nostun\n"));
        awaitPath("direct", "");
    }

    private static void awaitPath(String path, String reason) {
        for (var cluster : CLUSTERS) {
            Supplier<String> clusters =
                    () -> {
                        var status = lab.cluster(cluster).status(EDGE);
                        return status == null ? "" : "" + status.document().get("clusters");
                    };
            if (!Await.until(
                    TIMEOUT,
                    () -> clusters.get().matches(".*path=%s.*%s.*".formatted(path, reason)))) {
                assertThat(clusters.get()).as(cluster).contains("path=" + path, reason);
            }
        }
    }

    private static void awaitConnectorLost(String cluster) {
        await(
                "the edge of %s has no tunnel to its connector".formatted(cluster),
                () -> {
                    var status = lab.cluster(cluster).status(EDGE);
                    var tunnel = status == null ? null : status.tunnel(CONNECTOR);
                    return tunnel != null && !tunnel.state().equals("up");
                });
    }

    private static void awaitNoTunnel(String cluster) {
        await(
                "the edge of %s has no IKE SA and no connection for the remote edge"
                        .formatted(cluster),
                () ->
                        !(swanctl(cluster, "--list-sas") + swanctl(cluster, "--list-conns"))
                                .contains("edge1@"));
        assertThat(reaches()).isFalse();
    }

    /** Rekeys the CHILD_SA and then the IKE SA, and waits until each has been replaced. */
    private static void rekey() {
        for (var kind :
                List.of(
                        List.of("--child-id", "#(\\d+), reqid \\d+, INSTALLED"),
                        List.of("--ike-id", "#(\\d+), ESTABLISHED"))) {
            Supplier<List<String>> ids =
                    () ->
                            Pattern.compile(kind.getLast())
                                    .matcher(swanctl(NORTH, "--list-sas"))
                                    .results()
                                    .map(match -> match.group(1))
                                    .toList();
            var before = ids.get().getLast();
            swanctl(NORTH, "--rekey", kind.getFirst(), before);
            await(
                    "a new SA replaces %s %s".formatted(kind.getFirst(), before),
                    () -> ids.get().size() == 1 && !ids.get().contains(before));
        }
    }

    /** Pings in both directions during a change, and checks that every ping is answered. */
    private static void assertNothingLost(String change, Runnable action) {
        try (var out = ping(NORTH, SOUTH);
                var back = ping(SOUTH, NORTH)) {
            LabUnderTest.awaitAnswered(List.of(out, back), TIMEOUT);
            action.run();
            LabUnderTest.awaitAnswered(List.of(out, back), TIMEOUT);
            var reports = Pinger.stop(List.of(out, back));
            PROGRESS.print("FIGURE %s: %s".formatted(change, reports));
            assertThat(reports).as(change).allSatisfy(each -> assertThat(each.lostAt()).isEmpty());
        }
    }

    /** Sends ten pings, and returns the packets that the connectors decapsulate meanwhile. */
    private static long packetsThroughConnectors() {
        long before = overlayPackets();
        assertThat(pod(NORTH).runOrThrow("ping", "-n", "-c", "10", "-i", "0.05", address(SOUTH)))
                .contains(" 0% packet loss");
        return overlayPackets() - before;
    }

    private static long overlayPackets() {
        var counter =
                "/sys/class/net/%s/statistics/rx_packets"
                        .formatted(HostNetworkSettings.OVERLAY_DEVICE);
        return CLUSTERS.stream()
                .map(cluster -> lab.cluster(cluster).netns(CONNECTOR).runOrThrow("cat", counter))
                .mapToLong(count -> Long.parseLong(count.strip()))
                .sum();
    }

    private static String swanctl(String cluster, String... arguments) {
        var socket = lab.cluster(cluster).files().resolve("nodes/edge1/data/direct/charon.vici");
        var command = new ArrayList<>(List.of("swanctl"));
        command.addAll(List.of(arguments));
        command.addAll(List.of("--uri", "unix://" + socket));
        return edge(cluster).runOrThrow(command.toArray(String[]::new));
    }

    private static void await(String condition, BooleanSupplier test) {
        assertThat(Await.until(TIMEOUT, test)).as(condition).isTrue();
    }

    private static boolean reaches() {
        return pod(NORTH).run("ping", "-n", "-c", "1", "-W", "1", address(SOUTH)).code() == 0;
    }

    private static String callSouth() {
        return call(pod(NORTH), address(SOUTH), 8080);
    }

    private static String call(Netns from, String address, int port) {
        return new ServiceConnectionTester(from, address, port).once();
    }

    private static Pinger ping(String from, String to) {
        return Pinger.start(from + "->" + to, pod(from), null, address(to));
    }

    private static Netns edge(String cluster) {
        return lab.cluster(cluster).netns(EDGE);
    }

    private static Netns pod(String cluster) {
        return lab.cluster(cluster).netns(cluster + "-pod");
    }

    private static String address(String cluster) {
        return lab.cluster(cluster).podAddress(cluster + "-pod");
    }
}
