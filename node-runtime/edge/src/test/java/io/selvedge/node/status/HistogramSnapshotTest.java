// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HistogramSnapshotTest {
    private static final long MILLIS = 1_000_000;

    @Test
    void aPercentileIsTheUpperBoundOfItsBucket() {
        var histogram = new Histogram();
        for (int i = 0; i < 98; i++) {
            histogram.add(30 * MILLIS);
        }
        histogram.add(700 * MILLIS);
        histogram.add(4_000 * MILLIS);
        var spread = HistogramSnapshot.of(histogram);
        assertThat(spread.count()).isEqualTo(100);
        assertThat(spread.percentile(50)).isEqualTo(0.05);
        assertThat(spread.percentile(98)).isEqualTo(0.05);
        assertThat(spread.percentile(99)).isEqualTo(1.0);
        assertThat(spread.percentile(100)).isEqualTo(5.0);
    }

    @Test
    void nodesAddUpWhateverTheirBounds() {
        var one = HistogramSnapshot.NOTHING.with(0.3).with(0.3);
        var other = HistogramSnapshot.NOTHING.with(0.2).with(7);
        assertThat(one.with(other)).isEqualTo(other.with(one));
        assertThat(one.with(other).percentile(25)).isEqualTo(0.2);
        assertThat(one.with(other).percentile(75)).isEqualTo(0.3);
        assertThat(one.with(other).percentile(76)).isEqualTo(7);
    }

    /**
     * Any number would be misleading, because the overflow bucket has no upper bound.
     */
    @Test
    void whatIsBeyondAllBoundsHasNone() {
        var histogram = new Histogram();
        histogram.add(20 * MILLIS);
        histogram.add(900_000 * MILLIS);
        assertThat(HistogramSnapshot.of(histogram).percentile(50)).isEqualTo(0.025);
        assertThat(HistogramSnapshot.of(histogram).percentile(51)).isNull();
        assertThat(HistogramSnapshot.NOTHING.percentile(50)).isNull();
    }
}
