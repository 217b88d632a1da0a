// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class EventThrottleTest {
    private final EventThrottle pace = new EventThrottle(0);

    @Test
    void whatIsSeldomIsToldAtOnce() {
        for (int i = 0; i < 10; i++) {
            assertThat(pace.take(Duration.ofSeconds(10L * i).toNanos())).isZero();
        }
    }

    @Test
    void whatNeverEndsIsToldEveryTwoMinutesAndAfterARestAtOnceAgain() {
        long now = 0;
        for (int i = 0; i < 20; i++) {
            now += pace.take(now);
        }
        assertThat(Duration.ofNanos(pace.take(now))).hasMinutes(2);
        assertThat(pace.take(now + Duration.ofMinutes(5).toNanos())).isZero();
    }
}
