// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class HeapTrimmerTest {
    @Test
    void edgeCollectsAfterStartAndWheneverTheHeapHasGrown() {
        assertThat(collections(160, 12, 20, 13, 14, 30)).containsExactly(20, 30);
    }

    @Test
    void cloudNodeCollectsOnlyAfterTheHeapHasStoppedGrowingQuickly() {
        assertThat(collections(256, 40, 90, 150, 200, 205, 45)).containsExactly(205);
    }

    /** Returns the heap sizes, in MiB, at which collections ran. Each restores the initial size. */
    private static List<Integer> collections(long limit, long initial, int... sizes) {
        var collected = new ArrayList<Integer>();
        var heap = new AtomicLong(initial);
        var trimmer =
                new HeapTrimmer(
                        limit << 20,
                        () -> heap.get() << 20,
                        () -> collected.add((int) heap.getAndSet(initial)));
        for (int size : sizes) {
            heap.set(size);
            for (int i = 0; i < HeapTrimmer.CHECK_EVERY; i++) {
                trimmer.trimIfGrown();
            }
        }
        return collected;
    }
}
