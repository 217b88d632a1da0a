// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import io.selvedge.model.RecordType;
import io.selvedge.ratelimit.TokenBucket;
import io.selvedge.ratelimit.TokenBucketRate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * Debounces view updates while records arrive in bulk. A single change is never delayed, and
 * routine records never delay a revocation, a grant or a Community.
 *
 * <p>Applying a plan reads the host's whole configuration, however small the change is, so
 * processing every view while thousands of records arrive would starve other work. Times are
 * monotonic milliseconds. Not thread-safe.
 */
final class FabricViewUpdateDebouncer {
  /**
   * The number of records that may arrive in a burst before debouncing starts. The allowance
   * refills at {@link #PER_SECOND}.
   */
  static final int BURST = 32;

  static final int PER_SECOND = 4;

  private static final TokenBucketRate RATE = new TokenBucketRate(PER_SECOND, 1, 2 * BURST);

  /**
   * The debounce interval per node in the view, which is about five times the processing cost per
   * node.
   */
  private static final long MILLIS_PER_NODE = 4;

  private static final long MILLIS_MAX = 5_000;

  /** The minimum debounce interval. Shorter delays have no benefit and are skipped. */
  private static final long MILLIS_MIN = 250;

  /**
   * A token bucket that detects bulk arrivals: each stored record takes one token. View updates are
   * debounced while the bucket is less than half full.
   */
  private final TokenBucket recent = new TokenBucket(RATE, Instant.EPOCH);

  /** The same for the urgent records alone. */
  private final TokenBucket urgent = new TokenBucket(RATE, Instant.EPOCH);

  private boolean hasUrgent;
  private long publishedAt = Long.MIN_VALUE / 2;

  void stored(List<RecordType> types, long now) {
    for (var type : types) {
      if (type.isInView()) {
        recent.drain(1, Instant.ofEpochMilli(now));
        if (type.isUrgent()) {
          urgent.drain(1, Instant.ofEpochMilli(now));
          hasUrgent = true;
        }
        if (type.equals(RecordType.REVOCATION)) {
          publishedAt = Math.min(publishedAt, now - MILLIS_MAX);
        }
      }
    }
  }

  void published(long now) {
    publishedAt = now;
    hasUrgent = false;
  }

  /**
   * Returns the time to wait for further changes before publishing a view with the given number of
   * nodes, or zero to publish it now.
   */
  Duration delay(int nodes, long now) {
    long interval = Math.min(nodes * MILLIS_PER_NODE, MILLIS_MAX);
    boolean bulk = (hasUrgent ? urgent : recent).millisUntil(BURST, Instant.ofEpochMilli(now)) > 0;
    return Duration.ofMillis(
        bulk && interval >= MILLIS_MIN ? Math.max(0, publishedAt + interval - now) : 0);
  }
}
