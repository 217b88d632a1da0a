// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import io.selvedge.wire.GossipCodec;
import io.selvedge.wire.RecordCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates a Community of 100 edges at ten sites and two cloud nodes, on a network with 5 % packet
 * loss.
 */
@Tag("slow")
class CommunitySimulation {
  private static final int MEMBERS = 100;
  private static final int CHANGES = 8;
  private static final Duration PROPAGATION_TIMEOUT = Duration.ofSeconds(10);
  private static final Bytes UNSIGNED = Bytes.of(new byte[RecordCodec.SIGNATURE_SIZE]);

  private final GossipNetwork network = new GossipNetwork(7, _ -> true);
  private final List<GossipNetwork.Node> edges = new ArrayList<>();

  @Test
  void propagatesChangesInSecondsWithLowIdleTraffic() {
    build();
    for (var edge : edges) {
      edge.publish(record(edge, 1));
    }
    network.run(Duration.ofSeconds(20));
    assertThat(network.converged()).isTrue();

    network.setLoss(0.05);
    for (int change = 0; change < CHANGES; change++) {
      var record = record(edges.get(change), 2);
      edges.get(change).publish(record);
      network.run(PROPAGATION_TIMEOUT);
      assertThat(network.nodes)
          .as("change %d", change)
          .allMatch(node -> node.gossip.records().records(record.slot()).contains(record));
    }
    network.sent.clear();
    int seconds = 10;
    network.run(Duration.ofSeconds(seconds));
    long bytes =
        network.sent.stream()
            .mapToLong(sent -> GossipCodec.size(sent) + GossipDatagram.OVERHEAD)
            .sum();
    assertThat(bytes / seconds / network.nodes.size()).isLessThan(1_000);
  }

  private void build() {
    var scopes = new ArrayList<ReplicationScope>();
    scopes.add(new ReplicationScope.Fabric());
    for (int i = 0; i < MEMBERS; i++) {
      scopes.add(new ReplicationScope.OfNode(TestGossip.peer(i)));
    }
    var cloudNodes =
        List.of(
            network.add(ReplicationSubscriptions.ALL), network.add(ReplicationSubscriptions.ALL));
    for (int i = 0; i < MEMBERS; i++) {
      var edge = network.add(ReplicationSubscriptions.of(scopes));
      edge.site = "s" + i % 10;
      edges.add(edge);
    }
    for (var node : network.nodes) {
      network.nodes.stream()
          .filter(other -> other != node)
          .forEach(each -> network.connect(node, each));
    }
    assertThat(cloudNodes).allMatch(cloudNode -> cloudNode.reachable.size() == MEMBERS + 1);
    network.nodes.forEach(GossipNetwork.Node::updateNeighbours);
  }

  private SignedRecord record(GossipNetwork.Node node, int version) {
    var header =
        new RecordHeader(
            RecordType.ENDPOINT,
            node.id,
            node.signer.key(),
            new ReplicationScope.OfNode(TestGossip.peer(edges.indexOf(node))),
            new RecordVersion(0, version));
    var body = RecordCodec.body(header, Bytes.of(new byte[60]));
    return new SignedRecord(header, body, UNSIGNED);
  }
}
