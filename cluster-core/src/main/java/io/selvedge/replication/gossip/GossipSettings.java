// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.ratelimit.TokenBucket;
import io.selvedge.ratelimit.TokenBucketRate;
import java.time.Duration;
import java.time.Instant;

/**
 * The timing and resource limits of the gossip protocol.
 *
 * @param tick the interval between ticks
 * @param budgetBytes the bytes sent to one neighbour per tick; may be exceeded by one datagram
 * @param totalBytes the bytes sent to all neighbours per tick; grows by the same amount for each
 *     512 neighbours
 * @param maxQueuedSlots the capacity of each neighbour's push queue; anti-entropy delivers any
 *     overflow
 * @param maxAnnouncedScopes the number of scopes that one neighbour may announce
 * @param maxStoredBytes the total size of stored records above which new slots are rejected
 * @param fanOut the number of push targets on a node that does not replicate all scopes
 * @param maxRejectedRecords the number of rejected records to remember
 */
public record GossipSettings(
    Duration tick,
    int budgetBytes,
    int totalBytes,
    int maxQueuedSlots,
    int maxAnnouncedScopes,
    long maxStoredBytes,
    int fanOut,
    int maxRejectedRecords) {
  public static final GossipSettings DEFAULT =
      new GossipSettings(
          Duration.ofMillis(500), 64 * 1024, 1 << 20, 4_096, 4_096, 256L << 20, 4, 1_024);

  public GossipSettings {
    if (tick.isNegative()
        || tick.isZero()
        || Math.min(budgetBytes, totalBytes) <= 0
        || Math.min(maxQueuedSlots, maxAnnouncedScopes) <= 0
        || maxStoredBytes <= 0
        || fanOut <= 0
        || maxRejectedRecords <= 0) {
      throw new IllegalArgumentException("all gossip settings must be positive");
    }
  }

  /**
   * Returns the rate limit for gossip bytes received from one sender. It is 25% above the rate at
   * which a well-behaved node sends.
   */
  public TokenBucketRate receiveRate() {
    return TokenBucketRate.perSecond(1_250L * budgetBytes / tick.toMillis(), 4L * budgetBytes);
  }

  /**
   * Returns a full bucket for the exports' share of a budget per tick. A quarter of the budget
   * remains for other records and for the comparisons that repair losses, however many exports
   * another cluster publishes.
   */
  TokenBucket exportShare(int bytes, Instant now) {
    return bucketPerTick(bytes - bytes / 4, now);
  }

  /** Returns a full bucket that refills by the given number of bytes in each tick. */
  TokenBucket bucketPerTick(int bytes, Instant now) {
    return new TokenBucket(TokenBucketRate.perSecond(bytes * 1_000L / tick.toMillis(), bytes), now);
  }
}
