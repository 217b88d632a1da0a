// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static io.selvedge.replication.gossip.TestRecords.FIRST;
import static io.selvedge.replication.gossip.TestRecords.ROOT;
import static io.selvedge.replication.gossip.TestRecords.granted;
import static io.selvedge.replication.gossip.TestRecords.key;
import static io.selvedge.replication.gossip.TestRecords.node;
import static io.selvedge.replication.gossip.TestRecords.scope;
import static io.selvedge.replication.gossip.TestRecords.writtenBy;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.testing.TestPayloads;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Tests the memory that view updates allocate on a connector of 10,000 nodes. {@code
 * TrustedFabricViewBenchmark} measures their duration.
 */
class ViewScaleTest {
  private static final int NODES = 10_000;
  private static final int CHANGES = 200;

  @Test
  void updateOfOneNodeAllocatesFractionOfFullBuild() {
    var records = new ArrayList<>(List.of(TestRecords.trusted(FIRST)));
    for (int node = 0; node < NODES; node++) {
      records.addAll(recordsOf(node, 1));
    }
    var memory = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long start = memory.getCurrentThreadAllocatedBytes();
    var view = TrustedFabricView.of(records, ROOT);
    long fullBuildBytes = memory.getCurrentThreadAllocatedBytes() - start;
    assertThat(view.grants()).hasSize(NODES);

    start = memory.getCurrentThreadAllocatedBytes();
    for (int node = 0; node < CHANGES; node++) {
      view =
          view.update(
              Map.<ReplicationScope, List<DecodedRecord>>of(scope(node), recordsOf(node, 2)));
    }
    long updateBytes = (memory.getCurrentThreadAllocatedBytes() - start) / CHANGES;

    assertThat(updateBytes).isLessThan(fullBuildBytes / 1_000);
  }

  private static List<DecodedRecord> recordsOf(int node, int sequence) {
    var underlay = IpAddress.of(new byte[] {10, 99, (byte) (node >> 8), (byte) node});
    var endpoint = new Payload.Endpoint(List.of(underlay), 500, sequence);
    return List.of(
        granted(FIRST, node, grant(node)),
        writtenBy(key(node), node(node), scope(node), sequence, 0, endpoint),
        writtenBy(
            key(0),
            node(node),
            scope(node),
            sequence,
            0,
            new Payload.ObservedNatEndpoint(underlay, 4500, false)));
  }

  private static NodeGrant grant(int node) {
    var template = TestRecords.grant(node, node, 0, node);
    var pods = new Cidr(Cidr.parse("10.128.0.0/9").address(16L * node), 28);
    return TestPayloads.grant(
        template.name(),
        template.roles(),
        template.site(),
        template.zone(),
        template.region(),
        Cidr.parse("100.64.0.0/10").address(node),
        new TreeSet<>(List.of(pods)),
        template.publicAddresses(),
        template.communities(),
        template.backbone(),
        template.recordKey(),
        template.ikeKey());
  }
}
