// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PathRttLossEstimatorTest {
  private final PathRttLossEstimator estimator = new PathRttLossEstimator();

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
    assertThat(estimator.timeoutMillis()).isEqualTo(PathRttLossEstimator.MAX_MILLIS);
  }

  @ParameterizedTest
  @ValueSource(doubles = {0.1, 0.51, 0.76})
  void estimatesLossAndRarelyMistakesItForFailure(double loss) {
    var random = new SplittableRandom(1);
    int failures = 0;
    double sum = 0;
    for (int i = -200; i < 10_000; i++) {
      if (random.nextDouble() < loss) {
        estimator.addTimeout();
      } else {
        estimator.addSample(50);
      }
      failures += i >= 0 && estimator.quality().hasFailed(4) ? 1 : 0;
      sum += i >= 0 ? estimator.quality().loss() : 0;
    }
    assertThat(sum / 10_000).isCloseTo(loss, within(0.05));
    assertThat(failures).isLessThan(30);
  }

  @Test
  void countsNeitherOutageNorLateReplyAsLoss() {
    estimator.addSample(1);
    estimator.addTimeout();
    estimator.addSample(900);
    for (int i = 0; i < 50; i++) {
      estimator.addTimeout();
    }
    assertThat(estimator.quality().hasFailed(4)).isTrue();
    for (int i = 0; i < 6; i++) {
      estimator.addSample(1);
      estimator.addTimeout();
    }
    estimator.addSample(1);

    assertThat(estimator.quality().loss()).isZero();
  }
}
