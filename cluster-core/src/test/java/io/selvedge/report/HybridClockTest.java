// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.HybridTimestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;

class HybridClockTest {
  private static final Instant NOON = Instant.parse("2026-03-01T12:00:00Z");

  @Property(tries = 200)
  void isMonotonicRegardlessOfWallClock(
      @ForAll @Size(max = 40) List<@LongRange(min = -2, max = 20) Long> seconds) {
    var clock = new HybridClock(HybridTimestamp.ZERO);
    var timestamps = new ArrayList<HybridTimestamp>();
    for (long second : seconds) {
      timestamps.add(clock.next(Instant.ofEpochSecond(second)));
    }
    assertThat(timestamps).isSorted().doesNotHaveDuplicates();
  }

  @Test
  void advancesPastObservedTimestamp() {
    var ahead = new HybridTimestamp(NOON.plusSeconds(30).toEpochMilli(), 7);
    var clock = new HybridClock(HybridTimestamp.ZERO);
    clock.observe(ahead, NOON);
    assertThat(clock.next(NOON)).isEqualTo(new HybridTimestamp(ahead.millis(), 8));
  }

  @Test
  void acceptsFarFutureTimestampOnlyFromTrustedSource() {
    var far = new HybridTimestamp(NOON.plus(Duration.ofDays(1)).toEpochMilli(), 0);
    var clock = new HybridClock(HybridTimestamp.ZERO);
    clock.observe(far, NOON);
    assertThat(clock.next(NOON)).isEqualTo(new HybridTimestamp(NOON.toEpochMilli(), 0));
    clock.follow(far);
    assertThat(clock.next(NOON)).isGreaterThan(far);
  }

  @Test
  void counterOverflowAdvancesToNextMillisecond() {
    var clock = new HybridClock(new HybridTimestamp(5, Integer.MAX_VALUE));
    assertThat(clock.next(Instant.EPOCH)).isEqualTo(new HybridTimestamp(6, 0));
  }
}
