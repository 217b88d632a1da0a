// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import java.util.Arrays;

/**
 * Counts the DNS responses to each local pod and each external network in the current second, for
 * rate limiting. It uses a fixed-size hash table, so clients that hash to the same bucket share a
 * limit.
 */
final class ResponseRateCounter {
  private static final int BUCKETS = 1 << 12;

  private final DnsResolverIo io;
  private final long salt;
  private final int[] counts = new int[2 * BUCKETS];
  private long second;

  ResponseRateCounter(DnsResolverIo io) {
    this.io = io;
    this.salt = io.random() | 1;
  }

  /** Counts one response and returns the client's total for the current second, starting at 1. */
  int count(DnsReplyChannel.Client client) {
    long now = io.millis() / 1_000;
    if (now != second) {
      second = now;
      Arrays.fill(counts, 0);
    }
    var bytes = client.address().bytes().toArray();
    long hash = 0;
    for (int i = 0; i < (client.local() ? bytes.length : client.address().isV6() ? 7 : 3); i++) {
      hash = (hash + (bytes[i] & 0xff) + 1) * salt;
    }
    return ++counts[(int) (hash >>> 52) + (client.local() ? BUCKETS : 0)];
  }
}
