// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/** A histogram of durations with fixed buckets. Thread-safe and lock-free. */
public final class Histogram {
  /** The upper bounds of the buckets in seconds, from an imperceptible delay to an outage. */
  public static final List<Double> BOUNDS =
      List.of(0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0, 30.0, 60.0, 300.0);

  private static final double NANOS_PER_SECOND = 1e9;

  private final AtomicLongArray counts = new AtomicLongArray(BOUNDS.size() + 1);
  private final AtomicLong nanos = new AtomicLong();

  /** Records one duration, in nanoseconds. */
  public void add(long durationNanos) {
    int bucket = 0;
    while (bucket < BOUNDS.size() && durationNanos > BOUNDS.get(bucket) * NANOS_PER_SECOND) {
      bucket++;
    }
    counts.incrementAndGet(bucket);
    nanos.addAndGet(durationNanos);
  }

  /** Returns the cumulative count for each bucket bound, followed by the total count. */
  public long[] cumulativeCounts() {
    var cumulativeCounts = new long[counts.length()];
    long all = 0;
    for (int bucket = 0; bucket < cumulativeCounts.length; bucket++) {
      all += counts.get(bucket);
      cumulativeCounts[bucket] = all;
    }
    return cumulativeCounts;
  }

  /** Returns the sum of all recorded durations, in seconds. */
  public double sumSeconds() {
    return nanos.get() / NANOS_PER_SECOND;
  }
}
