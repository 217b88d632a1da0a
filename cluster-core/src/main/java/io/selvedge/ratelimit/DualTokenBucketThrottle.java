// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.ratelimit;

import java.time.Instant;

/**
 * Throttles a node's own work with two token buckets. The sustained rate limits the long-term
 * average, and the higher peak rate limits how fast a backlog is processed. Each unit of work takes
 * one token from both buckets. Not thread-safe.
 */
public final class DualTokenBucketThrottle {
  private final TokenBucket sustained;
  private final TokenBucket peak;

  public DualTokenBucketThrottle(TokenBucketRate sustained, TokenBucketRate peak) {
    this.sustained = new TokenBucket(sustained, Instant.EPOCH);
    this.peak = new TokenBucket(peak, Instant.EPOCH);
  }

  /** Returns the units of work that may be done now. */
  public long left(Instant now) {
    return Math.min(sustained.available(now), peak.available(now));
  }

  /** Records one unit of work. */
  public void take() {
    sustained.take(1);
    peak.take(1);
  }

  /** Records one unit of work that is exempt from the sustained rate. */
  public void takePeakOnly() {
    peak.take(1);
  }

  /**
   * Reserves the earliest time for one unit of work, and returns the milliseconds until then. The
   * caller must not make another reservation before that time.
   */
  public long reserve(Instant now) {
    long delay = Math.max(sustained.millisUntil(1, now), peak.millisUntil(1, now));
    sustained.drain(1, now.plusMillis(delay));
    peak.drain(1, now.plusMillis(delay));
    return delay;
  }
}
