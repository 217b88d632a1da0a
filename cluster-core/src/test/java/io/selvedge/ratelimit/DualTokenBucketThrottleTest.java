// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.ratelimit;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;

class DualTokenBucketThrottleTest {
  private final DualTokenBucketThrottle throttle =
      new DualTokenBucketThrottle(new TokenBucketRate(1, 60, 3), new TokenBucketRate(1, 1, 1));

  @Test
  void reservationsFollowThePeakRateAndThenTheSustainedRate() {
    assertThat(throttle.reserve(Instant.EPOCH)).isZero();
    assertThat(throttle.reserve(Instant.EPOCH)).isEqualTo(1_000);
    assertThat(throttle.reserve(Instant.ofEpochSecond(1))).isEqualTo(1_000);
    assertThat(throttle.reserve(Instant.ofEpochSecond(2))).isEqualTo(58_000);
  }

  @Test
  void exemptWorkIsLimitedOnlyByThePeakRate() {
    for (int second = 0; second < 10; second++) {
      var now = Instant.ofEpochSecond(second);
      assertThat(throttle.left(now)).isEqualTo(1);
      throttle.takePeakOnly();
      assertThat(throttle.left(now)).isZero();
    }
  }
}
