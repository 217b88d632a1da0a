// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.bench.EndpointChangeBenchmark.Usage;
import io.selvedge.lab.LabException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class EndpointChangeBenchmarkTest {
    private static final Usage CHANGES = new Usage(900, 200, 700, 5_000);

    @Test
    void subtractsIdlePeriod() {
        assertThat(CHANGES.above(new Usage(400, 100, 300, 1_000), 50))
                .isEqualTo(new Usage(500, 100, 400, 4_000));
    }

    @Test
    void rejectsIdlePeriodThatUsedMoreThanTheChanges() {
        assertThatThrownBy(() -> CHANGES.above(new Usage(901, 100, 300, 1_000), 5_000))
                .isInstanceOf(LabException.class)
                .hasMessageContaining("with 5000 Services is invalid");
    }

    @Test
    void isIdleOnlyIfBothClustersAre() {
        var period = Duration.ofSeconds(10);

        assertThat(CHANGES.isIdle(period)).isTrue();
        assertThat(new Usage(1_001, 0, 0, 0).isIdle(period)).isFalse();
        assertThat(new Usage(0, 0, 1_001, 0).isIdle(period)).isFalse();
    }
}
