// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.ratelimit.FloodLimits;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class AuthFailureLimiterTest {
  private static final Instant NOON = Instant.parse("2026-03-01T12:00:00Z");
  private static final InetAddress FROM = InetAddress.getLoopbackAddress();

  private final AuthFailureLimiter limiter = new AuthFailureLimiter();

  @Test
  void resetsLimitWhenClockIsSetBack() {
    for (int i = 0; i < FloodLimits.MAX_ENROLL_FAILURES; i++) {
      limiter.recordFailure(FROM, NOON);
    }
    assertThat(limiter.isBlocked(FROM, NOON.plusSeconds(59))).isTrue();

    var before = NOON.minus(Duration.ofHours(7));
    assertThat(limiter.isBlocked(FROM, before)).isFalse();
    limiter.recordFailure(FROM, before);
    assertThat(limiter.isBlocked(FROM, before)).as("the failure count has restarted").isFalse();
  }
}
