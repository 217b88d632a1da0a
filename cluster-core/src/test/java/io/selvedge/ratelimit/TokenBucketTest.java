// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.ratelimit;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;

class TokenBucketTest {
  @Test
  void idleTimeRepaysDebtAtRefillRate() {
    var bucket = new TokenBucket(new TokenBucketRate(10, 1, 10), Instant.EPOCH);
    bucket.take(1_010);

    assertThat(bucket.available(Instant.ofEpochSecond(100))).isZero();
    assertThat(bucket.available(Instant.ofEpochSecond(1_000))).isEqualTo(10);
  }

  @Test
  void tryTakeAdmitsWorkOnAPartialTokenButTryTakeWholeDoesNot() {
    var bucket = new TokenBucket(new TokenBucketRate(1, 2, 1), Instant.EPOCH);
    assertThat(bucket.tryTakeWhole(Instant.EPOCH)).isTrue();
    assertThat(bucket.tryTake(1, Instant.EPOCH)).isFalse();

    var later = Instant.ofEpochMilli(500);
    assertThat(bucket.millisUntil(1, later)).isEqualTo(1_500);
    assertThat(bucket.tryTakeWhole(later)).isFalse();
    assertThat(bucket.tryTake(1, later)).isTrue();
    assertThat(bucket.millisUntil(1, later)).isEqualTo(3_500);
  }

  @Test
  void drainLeavesNoDebt() {
    var bucket = new TokenBucket(new TokenBucketRate(10, 1, 10), Instant.EPOCH);
    bucket.drain(1_000, Instant.EPOCH);
    assertThat(bucket.available(Instant.ofEpochMilli(500))).isEqualTo(5);
  }

  @Test
  void aReserveIsAddedOnlyOnce() {
    var bucket = new TokenBucket(new TokenBucketRate(10, 1, 10), Instant.EPOCH);
    bucket.withReserve(5).take(3);
    assertThat(bucket.withReserve(5).available(Instant.EPOCH)).isEqualTo(12);
    assertThat(bucket.withReserve(0).available(Instant.EPOCH)).isEqualTo(10);
  }

  @Test
  void aClockJumpAddsAtMostOneBurst() {
    var bucket = new TokenBucket(new TokenBucketRate(Integer.MAX_VALUE, 1, 10), Instant.EPOCH);
    bucket.take(10);
    assertThat(bucket.available(Instant.ofEpochSecond(-60))).isZero();
    assertThat(bucket.available(Instant.parse("2999-01-01T00:00:00Z"))).isEqualTo(10);
  }
}
