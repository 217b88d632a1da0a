// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.ratelimit;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;

class KeyedLimiterTest {
  private static final Instant NOW = Instant.EPOCH;

  private final KeyedLimiter<String> limiter = new KeyedLimiter<>(new TokenBucketRate(1, 1, 3), 2);

  @Test
  void aFloodDoesNotAffectOtherKeys() {
    assertThat(limiter.tryTake("flooder", 3, NOW)).isTrue();
    assertThat(limiter.tryTake("flooder", 1, NOW)).isFalse();
    assertThat(limiter.tryTake("other", 1, NOW)).isTrue();
  }

  @Test
  void evictsTheLeastRecentlyUsedKey() {
    assertThat(limiter.tryTake("flooder", 3, NOW)).isTrue();
    assertThat(limiter.tryTake("idle", 3, NOW)).isTrue();
    assertThat(limiter.tryTake("flooder", 1, NOW)).isFalse();
    assertThat(limiter.tryTake("new", 1, NOW)).isTrue();

    assertThat(limiter.tryTake("flooder", 1, NOW)).isFalse();
    assertThat(limiter.tryTake("idle", 1, NOW)).isTrue();
  }

  @Test
  void penaltiesAndCreditsApplyOnlyToTrackedKeys() {
    assertThat(limiter.tryTake("tracked", 1, NOW)).isTrue();
    limiter.penalize("tracked", 2);
    limiter.penalize("untracked", 2);
    limiter.creditAll(1);

    assertThat(limiter.bucket("tracked").available(NOW)).isEqualTo(1);
    assertThat(limiter.bucket("untracked").available(NOW)).isEqualTo(3);
  }
}
