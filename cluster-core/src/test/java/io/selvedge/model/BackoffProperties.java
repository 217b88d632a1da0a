// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.stream.Stream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;

/** Tests that the backoff delay doubles up to its maximum. */
class BackoffProperties {
  @Property
  void doublesDelayUpToMaximum(
      @ForAll @LongRange(min = 1) long min, @ForAll @LongRange(min = 0) long more) {
    var first = Duration.ofNanos(min);
    var max = first.plusNanos(more);
    var backoff = Backoff.between(first, max);
    assertThat(backoff.pause()).isEqualTo(first);
    for (int failures = 0; failures < 70; failures++) {
      var twice = backoff.pause().multipliedBy(2);
      backoff = backoff.doubled();
      assertThat(backoff.pause()).isEqualTo(twice.compareTo(max) < 0 ? twice : max);
    }
    assertThat(backoff.pause()).isEqualTo(max);
    assertThat(backoff.reset()).isEqualTo(Backoff.between(first, max));
  }

  @Property
  void numericDelaysEqualTheDurations(
      @ForAll @LongRange(min = 1, max = Long.MAX_VALUE / 2) long min,
      @ForAll @LongRange(min = 0, max = Long.MAX_VALUE / 2) long more) {
    var backoff = Backoff.between(Duration.ofNanos(min), Duration.ofNanos(min + more));
    for (int times = 0; times < 70; times++) {
      assertThat(Backoff.delayAfter(min, times, min + more)).isEqualTo(backoff.pause().toNanos());
      backoff = backoff.doubled();
    }
  }

  @Example
  void doesNotOverflowWithHugeMaximum() {
    var huge = Duration.ofSeconds(Long.MAX_VALUE);
    var pauses =
        Stream.iterate(Backoff.between(Duration.ofSeconds(1), huge), Backoff::doubled)
            .limit(65)
            .map(Backoff::pause);
    assertThat(pauses).isSorted().endsWith(huge);
  }

  @Example
  void rejectsZeroMinimumAndMaximumBelowMinimum() {
    var second = Duration.ofSeconds(1);
    assertThatThrownBy(() -> Backoff.between(Duration.ZERO, second))
        .hasMessageContaining("0 < min");
    assertThatThrownBy(() -> Backoff.between(second, Duration.ofMillis(999)))
        .hasMessageContaining("max PT0.999S");
  }
}
