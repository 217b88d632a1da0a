// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.timer;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TunnelPollingThrottleTest {
  @ParameterizedTest
  @CsvSource({"20, 3000, 3000, 3000", "1000, 100, 1000, 5000", "2000, 4000, 14000, 14000"})
  void delaysPollOnlyWithManyTunnelsAndCapsDelay(
      int tunnelCount, long pollMillis, long due, long routineDue) {
    var throttle = new TunnelPollingThrottle();

    throttle.recordPoll(tunnelCount, 0, pollMillis);

    assertThat(throttle.isDue(due - 1)).isFalse();
    assertThat(throttle.isDue(due)).isTrue();
    assertThat(throttle.isRoutineDue(routineDue - 1)).isFalse();
    assertThat(throttle.isRoutineDue(routineDue)).isTrue();
  }
}
