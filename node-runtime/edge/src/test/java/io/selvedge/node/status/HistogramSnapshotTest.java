// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HistogramSnapshotTest {
    private static final long MILLIS = 1_000_000;

    @Test
    void percentileIsUpperBoundOfItsBucket() {
        var histogram = new Histogram();
        for (int i = 0; i < 98; i++) {
            histogram.add(30 * MILLIS);
        }
        histogram.add(700 * MILLIS);
        histogram.add(4_000 * MILLIS);
        var snapshot = HistogramSnapshot.of(histogram);
        assertThat(snapshot.count()).isEqualTo(100);
        assertThat(snapshot.percentile(50)).isEqualTo(0.05);
        assertThat(snapshot.percentile(98)).isEqualTo(0.05);
        assertThat(snapshot.percentile(99)).isEqualTo(1.0);
        assertThat(snapshot.percentile(100)).isEqualTo(5.0);
    }

    @Test
    void mergesSnapshotsWithDifferentBounds() {
        var one = HistogramSnapshot.EMPTY.with(0.3).with(0.3);
        var other = HistogramSnapshot.EMPTY.with(0.2).with(7);
        assertThat(one.with(other)).isEqualTo(other.with(one));
        assertThat(one.with(other).percentile(25)).isEqualTo(0.2);
        assertThat(one.with(other).percentile(75)).isEqualTo(0.3);
        assertThat(one.with(other).percentile(76)).isEqualTo(7);
    }

    /** Any number would be misleading, because the overflow bucket has no upper bound. */
    @Test
    void percentileIsNullInOverflowBucket() {
        var histogram = new Histogram();
        histogram.add(20 * MILLIS);
        histogram.add(900_000 * MILLIS);
        assertThat(HistogramSnapshot.of(histogram).percentile(50)).isEqualTo(0.025);
        assertThat(HistogramSnapshot.of(histogram).percentile(51)).isNull();
        assertThat(HistogramSnapshot.EMPTY.percentile(50)).isNull();
    }
}
