// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RttEstimatorTest {
    private final RttEstimator estimator = new RttEstimator();

    @Test
    void followsFormulasOfRfc() {
        assertThat(estimator.timeoutMillis()).isZero();
        estimator.addSample(400);
        assertThat(estimator.timeoutMillis()).isEqualTo(400 + 4 * 200);
        estimator.addSample(800);
        assertThat(estimator.timeoutMillis()).isEqualTo(450 + 4 * 250);
    }

    @Test
    void coversSuddenRiseAfterOneSampleAndKeepsMarginOnSteadyLink() {
        estimator.addSample(1);
        estimator.addSample(3_000);
        for (int i = 0; i < 100; i++) {
            assertThat(estimator.timeoutMillis()).isGreaterThan(3_100);
            estimator.addSample(3_000);
        }
        assertThat(estimator.timeoutMillis()).isBetween(3_190, 3_200);
    }

    @Test
    void limitsTimeout() {
        estimator.addSample(9_000);
        assertThat(estimator.timeoutMillis()).isEqualTo(RttEstimator.MAX_MILLIS);
    }
}
