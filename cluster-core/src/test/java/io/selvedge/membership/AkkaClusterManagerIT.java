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

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.selvedge.model.IpAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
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

  @Test
  void siteFormsClusterWithoutCloudWhichQueriesItWithoutGainingMembers() throws Exception {
    var edge1 = edge(EDGE1, EDGES);
    var edge2 = edge(EDGE2, EDGES);
    awaitAllUp(edge1, edge2);

    var cloud = nodes.start(nodes.cloud(CLOUD1));
    cloud.update(CLOUD);
    awaitAllUp(cloud);
    awaitReply(cloud, EDGE2);
    assertThat(cloud.members()).hasSize(1);

    var before = edge2.uptime();
    edge2.kill();
    await().atMost(Duration.ofSeconds(20)).until(() -> edge2.uptime().compareTo(before) < 0);
    awaitReply(cloud, EDGE2);
    awaitAllUp(edge1, edge2);

    cloud.close();
    await().atMost(Duration.ofSeconds(20)).until(() -> cloud.uptime().isZero());
    awaitReply(nodes.start(nodes.cloud(CLOUD1)), EDGE2);
  }

  @Test
  void rejectsInvalidCertificatesAndAdmitsValidEdge() throws Exception {
    var site = List.of(CLOUD1, EDGE1, EDGE2, EDGE3);
    var first = edge(CLOUD1, List.of(CLOUD1));

    var otherAuthority = nodes.stores(TestNodes.newAuthority(), EDGE1);
    nodes.start(nodes.edge(EDGE1, otherAuthority)).update(site);
    log.await("signature check failed|unable to find valid certification path", 3);

    var wrongAddress = nodes.stores(nodes.authority, EDGE3);
    nodes.start(nodes.edge(EDGE2, wrongAddress)).update(site);
    log.await("No subject alternative names matching IP address 127.0.77.12 found", 2);

    awaitAllUp(first, edge(EDGE3, site));
  }

  @Test
  void edgeFormsClusterWhileLowerEdgeIsOffline() throws Exception {
    var edge2 = edge(EDGE2, EDGES);
    awaitAllUp(edge2);

    awaitAllUp(edge(EDGE1, EDGES), edge2);
  }

  @Test
  void retriesStartThatTimesOut() throws Exception {
    var tooSlow =
        new AkkaClusterComponent() {
          @Override
          public Config settings() {
            return ConfigFactory.parseString("akka.remote.artery.bind.bind-timeout = 1ns");
          }
        };

    nodes.start(nodes.edge(EDGE1), tooSlow);

    log.await("failed to start the Akka actor system", 3);
  }

  @Test
  void twoClustersOfOneSiteMerge() throws Exception {
    var edge1 = edge(EDGE1, List.of(EDGE1));
    var edge2 = edge(EDGE2, List.of(EDGE2));
    awaitAllUp(edge1);
    awaitAllUp(edge2);
    var before = edge1.uptime();

    edge1.update(EDGES);
    edge2.update(EDGES);

    awaitAllUp(edge1, edge2);
    assertThat(edge1.uptime()).isGreaterThan(before);
  }

  @Test
  void offlineEdgeRemainsMemberUntilItLeavesSite() throws Exception {
    var fast =
        new AkkaClusterComponent() {
          @Override
          public Config settings() {
            return ConfigFactory.parseString(
                "akka.cluster { unreachable-nodes-reaper-interval = 1s, failure-detector {"
                    + " heartbeat-interval = 1s, acceptable-heartbeat-pause = 3s } }");
          }
        };
    var edge1 = nodes.start(nodes.edge(EDGE1), fast);
    edge1.update(EDGES);
    var edge2 = edge(EDGE2, EDGES);
    awaitAllUp(edge1, edge2);

    edge2.close();
    await()
        .atMost(Duration.ofSeconds(40))
        .during(Duration.ofSeconds(2))
        .until(() -> seenBy(edge1).contains("(127.0.77.12 Up)"));

    edge1.update(List.of(EDGE1));
    awaitAllUp(edge1);
  }

  @Test
  void retriesStartWhileAddressIsUnavailable() throws Exception {
    var unassigned = IpAddress.parse("192.0.2.77");
    var manager = nodes.start(nodes.cloud(unassigned));
    manager.update(List.of(unassigned));
    log.await("the fabric address is not available yet", 2);
    assertThat(manager.uptime()).isZero();
    assertThat(manager.members()).isEmpty();
    manager.kill();
    manager.close();
    manager.update(CLOUD);
  }

  private AkkaClusterManager edge(IpAddress address, List<IpAddress> site) throws Exception {
    var manager = nodes.start(nodes.edge(address), new NodeQueryResponder((_, line) -> line));
    manager.update(site);
    return manager;
  }

  private static void awaitReply(AkkaClusterManager from, IpAddress to) {
    await()
        .atMost(Duration.ofSeconds(30))
        .ignoreExceptions()
        .until(() ->
            from.query(to, "hello", Duration.ofSeconds(2))
                .toCompletableFuture()
                .join()
                .equals("hello"));
  }

  private static void awaitAllUp(AkkaClusterManager... managers) {
    await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() -> {
          for (var manager : managers) {
            assertThat(seenBy(manager))
                .hasSize(managers.length)
                .allMatch(text -> text.endsWith(" Up"));
          }
        });
  }
}
