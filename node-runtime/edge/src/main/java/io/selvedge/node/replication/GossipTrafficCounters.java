// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import io.selvedge.model.Bytes;
import io.selvedge.node.status.NodeStatusRegistry.GossipStats;
import io.selvedge.replication.index.IndexedRecordSet;

/** Counts the gossip datagrams and bytes that a node sends and receives. Not thread-safe. */
final class GossipTrafficCounters {
  private long sent;
  private long sentBytes;
  private long received;
  private long receivedBytes;

  void sent(Bytes datagram) {
    sent++;
    sentBytes += datagram.size();
  }

  void received(Bytes datagram) {
    received++;
    receivedBytes += datagram.size();
  }

  /**
   * Returns the traffic counters together with the current number and size of the stored records.
   */
  GossipStats snapshot(IndexedRecordSet records) {
    return new GossipStats(
        records.size(), records.bytes(), sent, sentBytes, received, receivedBytes);
  }
}
