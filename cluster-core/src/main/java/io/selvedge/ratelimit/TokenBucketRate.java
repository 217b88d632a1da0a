// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.ratelimit;

/**
 * The sustained rate and the burst of a token bucket. The user of the bucket defines what a token
 * is, for example one datagram or one byte. All values must be positive.
 *
 * @param tokens the number of tokens that are added in each period
 * @param seconds the length of the period
 * @param burst the capacity of the bucket, in tokens
 */
public record TokenBucketRate(int tokens, int seconds, int burst) {
  /** Returns a rate with a period of one second. Clamps both values to the positive integers. */
  public static TokenBucketRate perSecond(long tokens, long burst) {
    return new TokenBucketRate(
        Math.clamp(tokens, 1, Integer.MAX_VALUE), 1, Math.clamp(burst, 1, Integer.MAX_VALUE));
  }

  /** Returns the time that an empty bucket needs to fill up, rounded down to whole seconds. */
  public int refillSeconds() {
    return seconds * burst / tokens;
  }
}
