// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import java.util.List;
import java.util.stream.LongStream;

/**
 * Measures the time from the arrival of a change to the network policies or pods until the kernel
 * enforces the change. Thread-safe.
 */
public final class PolicyLatencyTracker {
  private static final int MAX_SAMPLES = 1_024;

  private final Histogram histogram = new Histogram();
  private final int[] micros = new int[MAX_SAMPLES];
  private long count;

  /**
   * The most recent measurements.
   *
   * @param count the number of measurements since the node agent started
   * @param recentMicros the last 1,024 measurements in microseconds, oldest first
   */
  public record Samples(long count, List<Integer> recentMicros) {}

  /** Records one duration, in nanoseconds. */
  public synchronized void add(long nanos) {
    histogram.add(nanos);
    micros[(int) (count++ % MAX_SAMPLES)] = Math.clamp(nanos / 1_000, 0, Integer.MAX_VALUE);
  }

  public Histogram histogram() {
    return histogram;
  }

  public synchronized Samples samples() {
    return new Samples(
        count,
        LongStream.range(Math.max(0, count - MAX_SAMPLES), count)
            .mapToObj(index -> micros[(int) (index % MAX_SAMPLES)])
            .toList());
  }
}
