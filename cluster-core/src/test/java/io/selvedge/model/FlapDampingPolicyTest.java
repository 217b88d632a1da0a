// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests the growth and the reset of the hold-down time. */
class FlapDampingPolicyTest {
  private final FlapDampingPolicy policy = new FlapDampingPolicy(10, 50, 60);

  @Test
  void startsAtTheMinimum() {
    assertThat(policy.afterFailure(0, 0)).isEqualTo(10);
  }

  @Test
  void doublesUpToTheMaximumWhileFailuresRepeat() {
    assertThat(policy.afterFailure(10, 59)).isEqualTo(20);
    assertThat(policy.afterFailure(40, 0)).isEqualTo(50);
  }

  @Test
  void resetsAfterTheStablePeriod() {
    assertThat(policy.afterFailure(50, 60)).isEqualTo(10);
  }
}
