// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.ratelimit;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;

class TokenBucketTest {
    @Test
    void silenceForgivesNoMoreDebtThanItPaysFor() {
        var bucket = new TokenBucket(10, 10, Instant.EPOCH);
        bucket.take(1_010);

        assertThat(bucket.left(Instant.ofEpochSecond(100))).isZero();
        assertThat(bucket.left(Instant.ofEpochSecond(1_000))).isEqualTo(10);
    }
}
