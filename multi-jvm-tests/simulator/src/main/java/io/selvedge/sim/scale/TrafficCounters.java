// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scale;

import io.selvedge.replication.gossip.GossipDatagram;
import java.util.Arrays;

/**
 * Counts the bytes that each simulated node has sent and received, including datagram headers but
 * excluding ESP overhead.
 */
final class TrafficCounters {
  /** The header bytes per datagram: the signed envelope, UDP (RFC 768) and IPv4 (RFC 791). */
  private static final int HEADER_BYTES = GossipDatagram.OVERHEAD + 8 + 20;

  private final long[] bytes;
  private long datagrams;

  TrafficCounters(int nodes) {
    bytes = new long[nodes];
  }

  private TrafficCounters(long[] bytes, long datagrams) {
    this.bytes = bytes;
    this.datagrams = datagrams;
  }

  void sent(int node, int size) {
    bytes[node] += size + HEADER_BYTES;
    datagrams++;
  }

  void received(int node, int size) {
    bytes[node] += size + HEADER_BYTES;
  }

  TrafficCounters copy() {
    return new TrafficCounters(bytes.clone(), datagrams);
  }

  /** Returns the traffic counted since an earlier copy of these counters. */
  TrafficCounters since(TrafficCounters earlier) {
    var delta = new long[bytes.length];
    Arrays.setAll(delta, node -> bytes[node] - earlier.bytes[node]);
    return new TrafficCounters(delta, datagrams - earlier.datagrams);
  }

  /** Returns the sum of these counters and other counters for the same nodes. */
  TrafficCounters plus(TrafficCounters other) {
    var sum = new long[bytes.length];
    Arrays.setAll(sum, node -> bytes[node] + other.bytes[node]);
    return new TrafficCounters(sum, datagrams + other.datagrams);
  }

  long of(int node) {
    return bytes[node];
  }

  long datagrams() {
    return datagrams;
  }

  long total() {
    return Arrays.stream(bytes).sum();
  }

  /** Returns each node's traffic in bytes per second, in ascending order. */
  double[] perSecond(double seconds) {
    return Arrays.stream(bytes).mapToDouble(each -> each / seconds).sorted().toArray();
  }
}
