// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import static io.selvedge.membership.TestNodes.CLOUD1;
import static io.selvedge.membership.TestNodes.EDGE1;
import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.Address;
import akka.actor.AddressFromURIString;
import akka.cluster.Cluster;
import io.selvedge.model.Backoff;
import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.testing.TestPayloads;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AkkaClusterConfigTest {
  @TempDir private Path directory;

  @Test
  void defaultTimingsMatchDocumentation() {
    assertThat(AkkaClusterTimings.defaults())
        .isEqualTo(
            new AkkaClusterTimings(
                Duration.ofSeconds(1),
                Backoff.between(Duration.ofSeconds(1), Duration.ofSeconds(15)),
                Duration.ofSeconds(20),
                Duration.ofMinutes(2)));
  }

  @Test
  void layersNodeSettingsOverProjectAndAkkaDefaults() throws Exception {
    try (var nodes = new TestNodes(directory)) {
      var config = AkkaClusterConfig.render(nodes.edge(EDGE1), AkkaClusterComponent.NONE);
      var artery = config.getConfig("akka.remote.artery");
      assertThat(artery.getString("canonical.hostname")).isEqualTo("127.0.77.11");
      assertThat(artery.getString("transport")).isEqualTo("tls-tcp");
      assertThat(artery.getString("ssl.ssl-engine-provider"))
          .isEqualTo(AkkaArteryTlsProvider.class.getName());
      assertThat(config.getString("akka.coordinated-shutdown.exit-jvm")).isEqualTo("off");
      assertThat(config.getStringList("akka.cluster.roles")).containsExactly("edge");
    }
  }

  @Test
  void idleEdgeRunsLessThanOneAkkaTimerEveryTwoSeconds() throws Exception {
    try (var nodes = new TestNodes(directory)) {
      var akka =
          AkkaClusterConfig.render(nodes.edge(EDGE1), AkkaClusterComponent.NONE).getConfig("akka");

      double perSecond =
          Stream.of(
                  "cluster.gossip-interval",
                  "cluster.leader-actions-interval",
                  "cluster.unreachable-nodes-reaper-interval",
                  "cluster.failure-detector.heartbeat-interval",
                  "remote.watch-failure-detector.heartbeat-interval",
                  "remote.watch-failure-detector.unreachable-nodes-reaper-interval")
              .mapToDouble(key -> 1_000.0 / akka.getDuration(key).toMillis())
              .sum();

      assertThat(perSecond).isLessThan(0.5);
      assertThat(akka.getString("scheduler.implementation"))
          .isEqualTo(TicklessAkkaScheduler.class.getName());
    }
  }

  @Test
  void edgeWithQueryServiceOmitsTypedClusterSerializers() throws Exception {
    try (var nodes = new TestNodes(directory)) {
      var queries = new NodeQueryResponder((_, _) -> "");
      var config = AkkaClusterConfig.render(nodes.edge(EDGE1), queries);
      for (var name : List.of("typed-cluster", "reliable-delivery")) {
        assertThat(config.getString("akka.actor.serializers." + name))
            .isEqualTo(DisabledAkkaSerializer.class.getName());
      }
    }
  }

  /** Akka parses addresses from their string form, which is a URI. */
  @Test
  void supportsIpv6NodeAddress() throws Exception {
    try (var nodes = new TestNodes(directory)) {
      var node = IpAddress.parse("fd71::a");
      var config = AkkaClusterConfig.render(nodes.edge(node), AkkaClusterComponent.NONE);
      var host = config.getString("akka.remote.artery.canonical.hostname");
      var address = new Address("akka", AkkaClusterManager.SYSTEM, host, 2551);
      assertThat(AddressFromURIString.parse(address.toString())).isEqualTo(address);
      assertThat(AkkaAddressConverter.parse(host)).isEqualTo(node);
    }
  }

  /** The size of a cluster, and so an edge's memory and traffic, depends only on its site. */
  @Test
  void tenThousandEdgesFormOneClusterForEachSite() {
    var cloud = grant(NodeRole.CONNECTOR, "site-7");
    var edges =
        IntStream.range(0, 10_000).mapToObj(i -> grant(NodeRole.EDGE, "site-" + i / 10)).toList();

    assertThat(edges).noneMatch(edge -> AkkaClusterSettings.shareCluster(cloud, edge));
    assertThat(edges)
        .filteredOn(edge -> AkkaClusterSettings.shareCluster(edges.get(70), edge))
        .hasSize(10);
    assertThat(AkkaClusterSettings.shareCluster(cloud, grant(NodeRole.CLOUD, "other"))).isTrue();
    assertThat(AkkaClusterSettings.shareCluster(cloud, grant(NodeRole.AGENT, "site-7"))).isFalse();
  }

  @Test
  void storesArePrivateAndToStringHidesPassword() throws Exception {
    try (var nodes = new TestNodes(directory)) {
      var stores = nodes.stores(nodes.authority, EDGE1);
      for (var file : List.of(stores.keyStore(), stores.trustStore())) {
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
            .isEqualTo("rw-------");
      }
      assertThat(stores.toString()).doesNotContain(stores.password());
    }
  }

  @Test
  void enablesDowningOnlyOnCloudNodes() throws Exception {
    try (var nodes = new TestNodes(directory)) {
      assertThat(isDowningEnabled(nodes.cloud(CLOUD1))).isTrue();
      assertThat(isDowningEnabled(nodes.edge(EDGE1))).isFalse();
    }
  }

  private static boolean isDowningEnabled(AkkaClusterSettings settings) {
    var system = TestNodes.system(settings);
    try {
      var provider = Cluster.get(system).downingProvider();
      return provider.downingActorProps().isDefined();
    } finally {
      system.terminate();
    }
  }

  private static NodeGrant grant(NodeRole role, String site) {
    return TestPayloads.grant(
        "node",
        new TreeSet<>(List.of(role)),
        site,
        "",
        "",
        EDGE1,
        new TreeSet<>(),
        List.of(),
        new TreeSet<>(),
        new TreeSet<>(),
        new RecordPublicKey(Bytes.of(new byte[32])),
        new IkeKey(Bytes.of(new byte[91])));
  }
}
