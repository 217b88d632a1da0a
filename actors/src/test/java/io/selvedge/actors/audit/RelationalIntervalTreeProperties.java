// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static org.assertj.core.api.Assertions.assertThat;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;

class RelationalIntervalTreeProperties {
  /** A lookup finds the interval if and only if the interval contains the requested time. */
  @Property
  void findsIntervalOnlyAtTimesThatItContains(
      @ForAll @LongRange(min = 1, max = RelationalIntervalTree.LATEST - 1) long start,
      @ForAll @LongRange(min = 1, max = 100_000) long length,
      @ForAll @LongRange(min = -100_000, max = 200_000) long offset) {
    long end = Math.min(start + length, RelationalIntervalTree.LATEST);
    long time = Math.clamp(start + offset, 1, RelationalIntervalTree.LATEST);
    long treeNode = RelationalIntervalTree.of(start, end);
    assertThat(treeNode).isBetween(start, end - 1);
    boolean isFound =
        (RelationalIntervalTree.before(time).contains(treeNode) && end > time)
            || (RelationalIntervalTree.from(time).contains(treeNode) && start <= time);
    assertThat(isFound).isEqualTo(start <= time && time < end);
  }
}
