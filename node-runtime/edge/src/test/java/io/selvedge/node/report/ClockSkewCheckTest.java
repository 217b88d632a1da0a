// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.HybridTimestamp;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class ClockSkewCheckTest {
  private static final Instant NOON = Instant.parse("2026-03-01T12:00:00Z");
  private static final Duration ONE_HOUR = Duration.ofHours(1);

  /** The monotonic clock reads 1000 ms at noon. */
  private final ClockSkewCheck check = new ClockSkewCheck(hlc(NOON), 1_000);

  @Test
  void detectsClockResetTo1970WithoutCloud() {
    assertThat(check.fault(Instant.EPOCH, 1_000))
        .asString()
        .startsWith(
            "this host's clock showed 1970-01-01T00:00:00Z when the fabric's time was about"
                + " 2026-03-01T12:00:00Z");
    assertThat(check.fault(NOON.plusSeconds(60), 61_000))
        .as("after the clock is corrected")
        .isNull();
  }

  @Test
  void detectsClockAheadOnlyAfterCloudSendsTime() {
    assertThat(check.fault(NOON.plus(ONE_HOUR), 1_000)).isNull();
    check.onCloudTime(hlc(NOON), 1_000);
    assertThat(check.fault(NOON.plus(ONE_HOUR), 1_000))
        .asString()
        .contains("showed 2026-03-01T13:00:00Z when");
    check.onCloudTime(hlc(NOON.plus(ONE_HOUR)), 2_000);
    assertThat(check.fault(NOON.plus(ONE_HOUR), 2_000)).isNull();
  }

  /** The fault text must not change, because every change would produce a new report. */
  @Test
  void keepsFaultTextStableUntilClockIsStepped() {
    check.onCloudTime(hlc(NOON), 1_000);
    var message = check.fault(NOON.minus(ONE_HOUR), 1_000);
    assertThat(check.fault(NOON.minus(ONE_HOUR).plusSeconds(90), 91_001))
        .isNotNull()
        .isEqualTo(message);
    assertThat(check.fault(NOON.plus(ONE_HOUR), 1_000)).isNotEqualTo(message);
  }

  private static HybridTimestamp hlc(Instant instant) {
    return new HybridTimestamp(instant.toEpochMilli(), 0);
  }
}
