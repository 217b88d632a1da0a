// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;

class FaultReportLimiterTest {
  @Test
  void limitsFlappingComponentAndResolvesEveryReportedFault() {
    var limiter = new FaultReportLimiter();
    int reported = 0;
    for (int second = 0; second < 3_600; second++) {
      var now = Instant.ofEpochSecond(second);
      boolean raised = limiter.admit("dns", false, now);
      assertThat(limiter.admit("dns", true, now)).isEqualTo(raised);
      reported += raised ? 1 : 0;
    }
    assertThat(reported).isBetween(10, 22);
    assertThat(limiter.admit("cni", false, Instant.ofEpochSecond(3_600))).isTrue();
  }
}
