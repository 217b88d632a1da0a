// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * How often something took how long, on one node or on many, whose counts add up.
 *
 * @param counts how often, by seconds that it took at most; infinity for what no bound was for
 */
public record HistogramSnapshot(SortedMap<Double, Long> counts) {
    public static final HistogramSnapshot NOTHING = new HistogramSnapshot(new TreeMap<>());

    public HistogramSnapshot {
        counts = Collections.unmodifiableSortedMap(new TreeMap<>(counts));
    }

    /** What a histogram has counted so far: each time as long as its bucket's upper bound. */
    public static HistogramSnapshot of(Histogram histogram) {
        var counts = new TreeMap<Double, Long>();
        var upTo = histogram.upTo();
        for (int bucket = 0; bucket < upTo.length; bucket++) {
            long here = upTo[bucket] - (bucket == 0 ? 0 : upTo[bucket - 1]);
            if (here > 0) {
                boolean bounded = bucket < Histogram.BOUNDS.size();
                counts.put(bounded ? Histogram.BOUNDS.get(bucket) : Double.POSITIVE_INFINITY, here);
            }
        }
        return new HistogramSnapshot(counts);
    }

    /** Once more, so many seconds. */
    public HistogramSnapshot with(double seconds) {
        return with(new HistogramSnapshot(new TreeMap<>(Collections.singletonMap(seconds, 1L))));
    }

    /** Both together, whatever bounds each counted by. */
    public HistogramSnapshot with(HistogramSnapshot other) {
        var sum = new TreeMap<>(counts);
        other.counts.forEach((seconds, count) -> sum.merge(seconds, count, Long::sum));
        return new HistogramSnapshot(sum);
    }

    public long count() {
        return counts.values().stream().mapToLong(Long::longValue).sum();
    }

    /**
     * The least time within which so many of a hundred were done; null when nothing was counted, or
     * when that is beyond all bounds.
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
