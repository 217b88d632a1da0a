// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import static io.selvedge.membership.TestNodes.CLOUD1;
import static io.selvedge.membership.TestNodes.EDGE1;
import static io.selvedge.membership.TestNodes.EDGE2;
import static io.selvedge.membership.TestNodes.EDGE3;
import static io.selvedge.membership.TestNodes.seenBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import akka.actor.typed.ActorSystem;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.selvedge.model.IpAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests Akka cluster nodes that communicate over real TLS on loopback. The timeouts are long
 * because test hosts can be busy.
 */
@Tag("cluster")
class AkkaClusterManagerIT {
    private static final List<IpAddress> CLOUD = List.of(CLOUD1);
    private static final List<IpAddress> EDGES = List.of(EDGE1, EDGE2);

    @TempDir private Path directory;
    private TestNodes nodes;
    private ClusterLogCapture log;

    @BeforeEach
    void open() {
        nodes = new TestNodes(directory);
        log = new ClusterLogCapture();
    }

    @AfterEach
    void close() {
        nodes.close();
        log.close();
    }

    /**
     * In this test the edges never leave a cluster on their own just because it is unresponsive.
     */
    @Test
    void edgesRejoinAfterCloudRestartEvenWhenOneEdgeIsDown() throws Exception {
        var cloud = nodes.startCloud(EDGES);
        var edge1 = edge(EDGE1, "plant-a");
        var edge2 = edge(EDGE2, "plant-b");
        awaitAllUp(cloud, edge1, edge2);
        assertThat(cloud.members())
                .extracting(AkkaClusterMember::dataCenter)
                .containsExactly("cloud", "plant-a", "plant-b");

        var before = edge1.uptime();
        cloud.kill();
        await().atMost(Duration.ofSeconds(20)).until(() -> cloud.uptime().compareTo(before) < 0);
        awaitAllUp(cloud, edge1, edge2);

        edge2.close();
        cloud.close();
        await().atMost(Duration.ofSeconds(20))
                .until(() -> cloud.uptime().isZero() && edge2.uptime().isZero());
        var fresh = nodes.startCloud(EDGES);
        awaitAllUp(fresh, edge1);
    }

    @Test
    void rejectsInvalidCertificatesAndAdmitsValidEdge() throws Exception {
        var cloud = nodes.start(nodes.cloud(CLOUD1));
        cloud.update(CLOUD);
        var otherAuthority = nodes.stores(TestNodes.newAuthority(), EDGE1);
        var foreignNode = nodes.start(nodes.edge(EDGE1, "plant-a", otherAuthority));
        foreignNode.update(CLOUD);
        log.await("signature check failed|unable to find valid certification path", 3);

        var wrongAddress = nodes.stores(nodes.authority, EDGE3);
        var impostor = nodes.start(nodes.edge(EDGE2, "plant-b", wrongAddress));
        impostor.update(CLOUD);
        log.await("No subject alternative names matching IP address 127.0.77.12 found", 2);

        var honest = edge(EDGE3, "plant-c");
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() ->
                        assertThat(seenBy(cloud))
                                .containsExactly("127.0.77.10 Up", "127.0.77.13 Up"));
        assertThat(seenBy(honest)).hasSize(2);
        assertThat(foreignNode.members()).isEmpty();
        assertThat(impostor.members()).isEmpty();
    }

    @Test
    void edgesDoNotFormClusterWithoutCloudNode() throws Exception {
        var edge1 = edge(EDGE1, "plant-a");
        var edge2 = edge(EDGE2, "plant-a");
        log.await("Couldn't join seed nodes after \\[3\\] attempts", 2);
        assertThat(edge1.members()).isEmpty();
        assertThat(edge2.members()).isEmpty();
        assertThat(edge1.uptime()).isPositive();
    }

    @Test
    void edgeLeavesOldClusterWhenCloudFormsNewOne() throws Exception {
        var cloudReachable = new AtomicBoolean();
        var cloud = nodes.start(nodes.cloud(CLOUD1));
        cloud.update(CLOUD);
        var edge =
                nodes.start(
                        nodes.edge(EDGE1, "plant-a"), cloudReachable::get, new FastHeartbeats());
        edge.update(CLOUD);
        awaitAllUp(cloud, edge);

        cloud.close();
        await().atMost(Duration.ofSeconds(20)).until(() -> cloud.uptime().isZero());
        var fresh = nodes.start(nodes.cloud(CLOUD1));
        fresh.update(CLOUD);
        await().atMost(Duration.ofSeconds(40))
                .untilAsserted(() -> assertThat(seenBy(edge)).contains("(127.0.77.10 Up)"));
        assertThat(fresh.members()).hasSize(1);

        cloudReachable.set(true);
        awaitAllUp(fresh, edge);
    }

    /**
     * With its site neighbour down, the edge cannot remove the previous incarnation of the cloud
     * node. The edge would therefore reject the restarted cloud node's join request.
     */
    @Test
    void cloudRestartsWhileSiteNeighbourOfEdgeIsDown() throws Exception {
        var cloud = nodes.startCloud(EDGES);
        var edge = nodes.start(nodes.edge(EDGE1, "plant-a"));
        edge.update(CLOUD);
        var neighbour = edge(EDGE2, "plant-a");
        awaitAllUp(cloud, edge, neighbour);

        neighbour.close();
        cloud.close();
        await().atMost(Duration.ofSeconds(20))
                .until(() -> cloud.uptime().isZero() && neighbour.uptime().isZero());
        var fresh = nodes.startCloud(EDGES);
        awaitAllUp(fresh, edge);
    }

    @Test
    void retriesStartWhileAddressIsUnavailable() throws Exception {
        var unassigned = IpAddress.parse("192.0.2.77");
        var manager = nodes.start(nodes.cloud(unassigned));
        manager.update(List.of(unassigned));
        log.await("cannot start the Akka actor system on 192.0.2.77", 2);
        assertThat(manager.uptime()).isZero();
        assertThat(manager.members()).isEmpty();
        manager.kill();
        manager.close();
        manager.update(CLOUD);
    }

    /**
     * Shortens the heartbeat interval between sites to a value that would be too costly on a
     * metered link.
     */
    private static final class FastHeartbeats implements AkkaClusterComponent {
        @Override
        public Config settings() {
            return ConfigFactory.parseString(
                    "akka.cluster.multi-data-center.failure-detector { heartbeat-interval = 5 s, acceptable-heartbeat-pause = 5 s }");
        }

        @Override
        public void startOn(ActorSystem<?> system) {}
    }

    private AkkaClusterManager edge(IpAddress address, String site) throws Exception {
        var manager = nodes.start(nodes.edge(address, site), () -> false);
        manager.update(CLOUD);
        return manager;
    }

    private static void awaitAllUp(AkkaClusterManager... managers) {
        await().atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> {
                    for (var manager : managers) {
                        assertThat(seenBy(manager))
                                .hasSize(managers.length)
                                .allMatch(text -> text.endsWith(" Up"));
                    }
                });
    }
}
