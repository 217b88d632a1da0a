// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import static io.selvedge.replication.node.ClusterSetNetwork.HOST;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.ExportedEdge;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NatMapping;
import io.selvedge.model.RemoteEdgeTunnels;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.trust.RemoteClusterEdgeRecordReader;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests how the record about an edge of shanghai reaches the edge of the host. */
class ExportedEdgeReplicationTest {
  private static final NatMapping MAPPING =
      new NatMapping(IpAddress.parse("203.0.113.2"), 4500, false);

  private final ClusterSetNetwork network = new ClusterSetNetwork(GossipSettings.DEFAULT);

  @Test
  void followsTheEdgeFromItsStartToItsRevocation() {
    network.join(HOST, "all");
    network.join(SHANGHAI, "all");
    var edge = network.edge(SHANGHAI);
    edge.on(new ReplicationInputEvent.LocalRecordChanged(MAPPING));
    network.run(10);
    assertThat(seen()).as("an edge that has not listed its tunnels").isNull();

    edge.on(new ReplicationInputEvent.LocalRecordChanged(new RemoteEdgeTunnels(new TreeSet<>())));
    network.run(3);
    var described = Objects.requireNonNull(seen());
    assertThat(described.mapping()).isEqualTo(MAPPING);
    assertThat(described.ikeKey()).isNotNull();

    network.connector(SHANGHAI).export();
    network.run(3);
    network.edge(HOST).restart(List.of());
    assertThat(seen()).as("after a roster of exports and a restart").isEqualTo(described);
    assertThat(network.edge(HOST).imports(SHANGHAI)).isEmpty();

    var connector = network.connector(SHANGHAI);
    connector.restart(List.of(SHANGHAI.revoke(SHANGHAI.signer(1).key())));
    network.run(10);
    assertThat(seen()).isEqualTo(described.withdrawn());
  }

  private @Nullable ExportedEdge seen() {
    var view = network.edge(HOST).replica.view();
    var cluster = Objects.requireNonNull(view.clusterSet().clusters().get(SHANGHAI.name()));
    var copies = RemoteClusterEdgeRecordReader.read(view, cluster, "").get("edge1");
    return copies == null ? null : copies.chosen().payload();
  }
}
