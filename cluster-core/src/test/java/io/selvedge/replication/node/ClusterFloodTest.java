// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import static io.selvedge.replication.node.ClusterSetNetwork.HOST;
import static io.selvedge.replication.node.ClusterSetNetwork.service;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.ExportedService;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.wire.GossipMessage;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that the host and Shanghai exchange their exports while Suzhou sends the host more valid
 * exports than the host can forward.
 */
class ClusterFloodTest {
  /** The exports per tick. They fit the host's receive rate, but exceed its send rate. */
  private static final int FLOOD_RATE = 6;

  private final ClusterSetNetwork network = new ClusterSetNetwork(GossipSettings.DEFAULT);
  private int sent;

  @BeforeEach
  void startFlood() {
    for (var cluster : List.of(HOST, SHANGHAI, SUZHOU)) {
      network.join(cluster, "all");
    }
    network.run(6);
    network.connector(SUZHOU).isHostile = true;
    sendExports(40);
    flood(4);
    assertThat(network.connector(HOST).imports(SUZHOU)).hasSize(sent);
    assertThat(network.connector(SHANGHAI).imports(SUZHOU)).hasSizeBetween(1, sent - 20);
  }

  @Test
  void exportsOfOtherClustersOvertakeTheFlood() {
    export();
    flood(2);

    assertImported();
  }

  @Test
  void lostExportsOfOtherClustersAreFetchedDuringTheFlood() {
    network.setLoss(1);
    export();
    flood(2);
    network.setLoss(0);
    flood(10);

    assertImported();
  }

  private void export() {
    network.connector(HOST).export(service(HOST, "cart"));
    network.connector(SHANGHAI).export(service(SHANGHAI, "cart"));
  }

  private void assertImported() {
    assertThat(network.connector(HOST).imports(SHANGHAI)).as("host").contains("shop/cart");
    assertThat(network.connector(SHANGHAI).imports(HOST)).as("member").contains("shop/cart");
    assertThat(network.edge(HOST).imports(SHANGHAI)).as("host's edge").contains("shop/cart");
    assertThat(network.edge(SHANGHAI).imports(HOST)).as("member's edge").contains("shop/cart");
  }

  private void flood(int ticks) {
    for (int tick = 0; tick < ticks; tick++) {
      sendExports(FLOOD_RATE);
      network.run(1);
    }
  }

  /** Sends exports of about 14 KiB each. */
  private void sendExports(int count) {
    var pods =
        IntStream.range(2, 54)
            .mapToObj(i ->
                new ServiceSpec.Pod(
                    null,
                    "p".repeat(250),
                    SUZHOU.pods(0).address(i),
                    ServiceSpec.PodAttributes.DEFAULT))
            .toList();
    for (int i = 0; i < count; i++) {
      var export = ExportedService.of(ServiceSpec.tombstone("shop", "s" + sent++), pods);
      var record =
          SUZHOU
              .signer(0)
              .sign(
                  ExportedService.subject("suzhou", export.spec().id()),
                  new ReplicationScope.OfExports("suzhou"),
                  new RecordVersion(9, 9),
                  export);
      network.inject(SUZHOU, HOST, new GossipMessage.Push(List.of(record.bytes())));
    }
  }
}
