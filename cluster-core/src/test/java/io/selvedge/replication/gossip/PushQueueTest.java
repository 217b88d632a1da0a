// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordType;
import io.selvedge.model.Scope;
import org.junit.jupiter.api.Test;

class PushQueueTest {
  @Test
  void exportsNeitherDelayNorDisplaceLocalRecords() {
    var queue = new PushQueue(8);
    var exports = new Scope.OfExports("suzhou");
    var shard = Scope.OfService.SHARDS.getFirst();
    for (int i = 0; i < 8; i++) {
      queue.offer(exports, Bytes.ofLongs(i), PushQueue.urgency(exports, RecordType.ROSTER));
    }

    assertThat(
            queue.offer(shard, Bytes.ofLongs(8), PushQueue.urgency(shard, RecordType.SERVICE_SPEC)))
        .isTrue();
    assertThat(queue.poll(PushQueue.LEAST_URGENT))
        .isEqualTo(new PushQueue.QueuedRecord(shard, Bytes.ofLongs(8)));
  }

  @Test
  void backlogOfOneClusterNeitherDelaysNorDisplacesTheExportsOfAnother() {
    var queue = new PushQueue(64);
    var other = new PushQueue.QueuedRecord(new Scope.OfExports("shanghai"), Bytes.ofLongs(64));
    for (int i = 0; i < 64; i++) {
      queue.offer(new Scope.OfExports("suzhou"), Bytes.ofLongs(i), PushQueue.EXPORTS);
    }

    assertThat(queue.offer(other.scope(), other.slotHash(), PushQueue.EXPORTS)).isTrue();
    assertThat(queue.poll(PushQueue.EXPORTS)).isNotEqualTo(other);
    assertThat(queue.poll(PushQueue.EXPORTS)).isEqualTo(other);
  }
}
