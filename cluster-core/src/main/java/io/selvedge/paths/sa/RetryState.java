// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.sa;

import io.selvedge.model.Backoff;
import org.jspecify.annotations.Nullable;

/**
 * The backoff state of a retried operation: the earliest time of the next attempt, the current
 * delay, and the number of attempts so far. Times are in milliseconds.
 */
public record RetryState(long notBefore, long delay, int tries) {
  public static RetryState after(@Nullable RetryState last, long now, long min, long max) {
    long delay = last == null ? min : Backoff.delayAfter(last.delay(), 1, max);
    return new RetryState(now + delay, delay, last == null ? 1 : last.tries() + 1);
  }

  /**
   * Returns the retry state after an attempt, with a delay that grows by only one eighth instead of
   * doubling. Slow growth suits tunnel setup, where a peer often rejects the first attempts only
   * because it has not yet received the records for the tunnel.
   */
  static RetryState afterWithSlowGrowth(@Nullable RetryState last, long now, long min, long max) {
    if (last == null) {
      return after(null, now, min, max);
    }
    long delay = Math.min(last.delay() + last.delay() / 8, max);
    return new RetryState(now + delay, delay, last.tries() + 1);
  }

  public static boolean isDue(@Nullable RetryState last, long now) {
    return last == null || now >= last.notBefore();
  }
}
