// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import org.junit.jupiter.api.Test;

class GossipPushQueueTest {
  @Test
  void exportsNeitherDelayNorDisplaceLocalRecords() {
    var queue = new GossipPushQueue(8);
    var exports = new ReplicationScope.OfExports("suzhou");
    var shard = ReplicationScope.OfService.SHARDS.getFirst();
    for (int i = 0; i < 8; i++) {
      queue.offer(
          exports, Bytes.ofLongs(i), GossipPushQueue.urgency(exports, RecordType.ROSTER, false));
    }

    assertThat(
            queue.offer(
                shard,
                Bytes.ofLongs(8),
                GossipPushQueue.urgency(shard, RecordType.SERVICE_SPEC, false)))
        .isTrue();
    assertThat(queue.poll(GossipPushQueue.LEAST_URGENT))
        .isEqualTo(new GossipPushQueue.QueuedRecord(shard, Bytes.ofLongs(8)));
  }

  @Test
  void backlogOfOneClusterNeitherDelaysNorDisplacesTheExportsOfAnother() {
    var queue = new GossipPushQueue(64);
    var other =
        new GossipPushQueue.QueuedRecord(
            new ReplicationScope.OfExports("shanghai"), Bytes.ofLongs(64));
    for (int i = 0; i < 64; i++) {
      queue.offer(
          new ReplicationScope.OfExports("suzhou"), Bytes.ofLongs(i), GossipPushQueue.EXPORTS);
    }

    assertThat(queue.offer(other.scope(), other.slotHash(), GossipPushQueue.EXPORTS)).isTrue();
    assertThat(queue.poll(GossipPushQueue.EXPORTS)).isNotEqualTo(other);
    assertThat(queue.poll(GossipPushQueue.EXPORTS)).isEqualTo(other);
  }
}
