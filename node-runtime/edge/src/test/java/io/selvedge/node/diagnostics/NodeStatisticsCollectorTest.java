// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.driver.nft.NftTrafficCounters;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.SlidingWindowCounter;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.replication.record.SignedEnvelope;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeStatisticsCollectorTest {
  private final SmallFabric fabric = new SmallFabric("127.0.87.0/24", 2);
  private final Map<IpAddress, NodeStatisticsCollector> nodes = new ConcurrentHashMap<>();
  private final List<Bytes> sentByEdge = new CopyOnWriteArrayList<>();
  private final NodeStatusRegistry edgeStatus = new NodeStatusRegistry();
  private final NodeStatisticsCollector cloud = node(0, new NodeStatusRegistry());
  private final NodeStatisticsCollector edge = node(1, edgeStatus);

  @Test
  void healthyEdgeSendsOneSmallDatagramHoweverOftenTheConsoleReads() {
    await().until(() -> statistics().measuredAt() != null);
    assertThat(cloud.refresh(fabric.address(1))).isFalse();

    assertThat(statistics().measured().selvedgeBytes()).isNotNull();
    assertThat(sentByEdge).singleElement().matches(datagram -> datagram.size() < 300);
  }

  @Test
  void sendsNoDropsFromBeforeItsStart() {
    edgeStatus.setPolicyDrops(() -> Map.of("ingress", 70L));

    await().until(() -> statistics().measuredAt() != null);

    assertThat(statistics().measured().policyDrops()).isZero();
  }

  @Test
  void showsThePublicAddressThatTheFabricGivesAConnector() {
    var addresses =
        Objects.requireNonNull(fabric.view().settings()).payload().connectors().values();

    assertThat(
            Objects.requireNonNull(cloud.all(fabric.view()).nodes().get("node0")).publicAddress())
        .isEqualTo(addresses.iterator().next().getFirst());
  }

  @Test
  void answersNoOtherEdge() {
    node(2, new NodeStatusRegistry()).refresh(fabric.address(1));

    await().during(Duration.ofMillis(500)).until(sentByEdge::isEmpty);
  }

  @Test
  void ignoresUnrequestedAndMalformedRepliesAndLeavesReportsAlone() {
    cloud.sendWith((_, _) -> {});
    assertThat(cloud.accept(fabric.address(1), bytes("{\"bytes\": 9}"))).isTrue();
    cloud.refresh(fabric.address(1));
    assertThat(cloud.accept(fabric.address(1), bytes("{\"bytes\": ["))).isTrue();

    assertThat(statistics().measuredAt()).isNull();
    assertThat(edge.accept(fabric.address(0), SignedEnvelope.sign(fabric.signer(0), bytes("?"))))
        .isFalse();
  }

  @Test
  void retainsTrafficAcrossRestartsOfTheAgentAndTheHost(@TempDir Path directory) {
    var file = directory.resolve("data-volume");
    var first =
        new TrafficMeter(
            List.of(new NftTrafficCounters(0, 0), new NftTrafficCounters(900, 40)).iterator()
                ::next);
    first.restore(file);
    var _ = first.measure();
    first.save(file);

    var second =
        new TrafficMeter(
            List.of(new NftTrafficCounters(1_000, 50), new NftTrafficCounters(5, 7)).iterator()
                ::next);
    second.restore(file);
    assertThat(second.measure())
        .extracting(TrafficMeter.Volume::total)
        .isEqualTo(new NftTrafficCounters(1_000, 50));
    assertThat(second.measure())
        .extracting(TrafficMeter.Volume::total)
        .isEqualTo(new NftTrafficCounters(1_005, 57));
  }

  @Test
  void sumsRecentGrowthAcrossResetOfTheCounter() {
    var sum = new SlidingWindowCounter(Duration.ofMinutes(10));
    sum.add(500, 0);
    sum.add(510, 60_000);
    sum.add(0, 120_000);
    sum.add(3, 300_000);
    assertThat(sum.sum()).isEqualTo(13);

    sum.add(3, 720_000);
    assertThat(sum.sum()).isEqualTo(3);
  }

  @Test
  void continuesTheSumAfterARestart() {
    var before = new SlidingWindowCounter(Duration.ofMinutes(10));
    before.add(500, 0);
    before.add(510, 60_000);

    var after = new SlidingWindowCounter(Duration.ofMinutes(10));
    after.restore(before.save());
    after.add(513, 300_000);
    assertThat(after.sum()).isEqualTo(13);

    after.add(513, 720_000);
    assertThat(after.sum()).isEqualTo(3);
  }

  private NodeStatistics statistics() {
    return Objects.requireNonNull(cloud.all(fabric.view()).nodes().get("node1"));
  }

  private static Bytes bytes(String text) {
    return Bytes.of(text.getBytes(UTF_8));
  }

  private NodeStatisticsCollector node(int node, NodeStatusRegistry status) {
    var plan = fabric.plan(node);
    status.publish(new NodeStatusRegistry.ViewAndPlan(fabric.view(), plan));
    status.publish(new NodeStatusRegistry.LastReconcileResult(plan, true));
    var exchange = new NodeStatisticsCollector(status);
    exchange.sendWith((to, datagram) -> {
      if (node == 1) {
        sentByEdge.add(datagram);
      }
      var receiver = nodes.get(to);
      if (receiver != null) {
        receiver.accept(fabric.address(node), datagram);
      }
    });
    nodes.put(fabric.address(node), exchange);
    return exchange;
  }
}
