// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An immutable histogram of durations. Snapshots from several nodes can be merged.
 *
 * @param counts the number of samples per bucket, keyed by the bucket's upper bound in seconds;
 *     infinity is the overflow bucket
 */
public record HistogramSnapshot(SortedMap<Double, Long> counts) {
    public static final HistogramSnapshot EMPTY = new HistogramSnapshot(new TreeMap<>());

    public HistogramSnapshot {
        counts = Collections.unmodifiableSortedMap(new TreeMap<>(counts));
    }

    /**
     * Takes a snapshot of a histogram. Each sample is represented by the upper bound of its bucket.
     */
    public static HistogramSnapshot of(Histogram histogram) {
        var counts = new TreeMap<Double, Long>();
        var cumulative = histogram.cumulativeCounts();
        for (int bucket = 0; bucket < cumulative.length; bucket++) {
            long inBucket = cumulative[bucket] - (bucket == 0 ? 0 : cumulative[bucket - 1]);
            if (inBucket > 0) {
                boolean bounded = bucket < Histogram.BOUNDS.size();
                counts.put(
                        bounded ? Histogram.BOUNDS.get(bucket) : Double.POSITIVE_INFINITY,
                        inBucket);
            }
        }
        return new HistogramSnapshot(counts);
    }

    /** Returns a copy with one more sample of the given number of seconds. */
    public HistogramSnapshot with(double seconds) {
        return with(new HistogramSnapshot(new TreeMap<>(Collections.singletonMap(seconds, 1L))));
    }

    /** Returns the sum of both snapshots, which may have different bucket bounds. */
    public HistogramSnapshot with(HistogramSnapshot other) {
        var sum = new TreeMap<>(counts);
        other.counts.forEach((seconds, count) -> sum.merge(seconds, count, Long::sum));
        return new HistogramSnapshot(sum);
    }

    public long count() {
        return counts.values().stream().mapToLong(Long::longValue).sum();
    }

    /**
     * Returns the given percentile (1 to 100) in seconds. Returns null if there are no samples or
     * if the percentile is in the overflow bucket.
     */
    public @Nullable Double percentile(int percent) {
        long rank = Math.ceilDiv(count() * percent, 100);
        long passed = 0;
        for (var each : counts.entrySet()) {
            passed += each.getValue();
            if (passed >= rank) {
                return each.getKey().isInfinite() ? null : each.getKey();
            }
        }
        return null;
    }
}
