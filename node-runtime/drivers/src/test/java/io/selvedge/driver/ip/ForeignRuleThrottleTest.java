// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.ratelimit.DualTokenBucketThrottle;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class ForeignRuleThrottleTest {
  private final DualTokenBucketThrottle throttle = NetlinkChangeMonitor.foreignRuleThrottle();

  @Test
  void reportsInfrequentChangesImmediately() {
    for (int i = 0; i < 10; i++) {
      assertThat(reserve(Duration.ofSeconds(10L * i).toNanos())).isZero();
    }
  }

  @Test
  void backsOffToTwoMinutesAndResetsWhenIdle() {
    long now = 0;
    for (int i = 0; i < 20; i++) {
      now += reserve(now);
    }
    assertThat(Duration.ofNanos(reserve(now))).hasMinutes(2);
    assertThat(reserve(now + Duration.ofMinutes(5).toNanos())).isZero();
  }

  /** Returns the delay in nanoseconds for a change at the given time in nanoseconds. */
  private long reserve(long nanos) {
    return Duration.ofMillis(throttle.reserve(Instant.EPOCH.plusNanos(nanos))).toNanos();
  }
}
