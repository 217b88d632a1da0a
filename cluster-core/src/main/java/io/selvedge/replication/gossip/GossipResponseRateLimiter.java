// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.ratelimit.FloodLimits;
import java.time.Instant;

/**
 * Limits the bytes sent to a neighbour in response to its requests. To catch up, a neighbour may
 * fetch all the records that it replicates at full speed, and fetch them once more to cover losses.
 * Beyond that it is throttled to a low rate. Not thread-safe.
 */
final class GossipResponseRateLimiter {
  /**
   * The base refill rate of the budget in bytes per second, equal to 12 datagrams per second. In
   * addition, the budget regains the total size of the neighbour's records every ten minutes.
   */
  private static final long BASE_REFILL_RATE = FloodLimits.RESPONSE_BYTES.tokens();

  private static final long REFILL_SECONDS = 600;

  /** The minimum budget, which lets even a neighbour with few records run comparisons. */
  private static final long MIN_BUDGET = FloodLimits.RESPONSE_BYTES.burst();

  private long spent;
  private long share;
  private long refilledAt;

  /**
   * Charges one response to the budget: the minimum cost of a datagram plus the bytes of the
   * records in it.
   */
  void charge(int recordBytes) {
    spent += GossipDatagram.COST_MIN + recordBytes;
  }

  /**
   * Sizes the budget by the number and total size of the records that the neighbour may replicate.
   */
  void share(long records, long bytes) {
    share = records * GossipDatagram.COST_MIN + bytes;
  }

  /** Returns whether any budget remains for responding to the neighbour. */
  boolean isAvailable(Instant now) {
    return remaining(now) > 0;
  }

  /** Returns whether enough budget remains for a sync phase and the phases after it. */
  boolean hasBudgetFor(AntiEntropyPhase phase, Instant now) {
    return remaining(now) > phase.reserve(MIN_BUDGET);
  }

  boolean isFull(Instant now) {
    return remaining(now) == MIN_BUDGET + 2 * share;
  }

  private long remaining(Instant now) {
    long millis = Math.clamp(now.toEpochMilli() - refilledAt, 0, 2_000 * REFILL_SECONDS);
    spent = Math.max(0, spent - millis * (BASE_REFILL_RATE + share / REFILL_SECONDS) / 1_000);
    refilledAt = now.toEpochMilli();
    return MIN_BUDGET + 2 * share - spent;
  }
}
