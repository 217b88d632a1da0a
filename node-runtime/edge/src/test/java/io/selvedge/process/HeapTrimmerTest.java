// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class HeapTrimmerTest {
  @Test
  void edgeCollectsAfterStartAndWheneverTheHeapHasGrown() throws IOException {
    var options = Files.readString(Path.of("src/main/dist/node.jvmoptions"));
    long limit = Long.parseLong(options.replaceFirst("(?s).*ErgoHeapSizeLimit=(\\d+)m.*", "$1"));
    assertThat(collections(limit, 12, 20, 13, 14, 30)).containsExactly(20, 30);
  }

  @Test
  void cloudNodeCollectsOnlyAfterTheHeapHasStoppedGrowingQuickly() {
    assertThat(collections(512, 40, 90, 150, 200, 205, 45)).containsExactly(205);
  }

  @Test
  void busyCloudNodeDoesNotFillALargeHeap() {
    assertThat(collections(8192, 40, 100, 200, 300, 100, 250)).containsExactly(300, 250);
  }

  @Test
  void measuresAHeapThatMayBeNearlyFull() {
    assertThat(collections(256, 150, 170, 190)).containsExactly(190);
  }

  @Test
  void measuresANearlyFullHeapAgainAlthoughItDoesNotGrow() {
    var sizes = new int[HeapTrimmer.RECHECK_EVERY / HeapTrimmer.CHECK_EVERY];
    Arrays.fill(sizes, 240);
    assertThat(collections(256, 240, sizes)).containsExactly(240);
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
