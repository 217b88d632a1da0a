// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import java.util.Set;
import org.junit.jupiter.api.Test;

class HealthProbeHistoryTest {
  private static final IpAddress PEER = IpAddress.parse("10.244.2.254");

  private final HealthProbeHistory history = new HealthProbeHistory();

  @Test
  void isUnknownBeforeFirstReply() {
    assertThat(history.of(PEER, 10)).isEqualTo(HealthProbeHistory.ProbeSummary.NONE);
    history.missed(PEER, 1);
    assertThat(history.of(PEER, 10).health()).isEqualTo(PathHealth.UNKNOWN);
    history.answered(PEER, 1, 2);
    assertThat(history.of(PEER, 10))
        .returns(PathHealth.HEALTHY, HealthProbeHistory.ProbeSummary::health)
        .returns(2L, HealthProbeHistory.ProbeSummary::lastReplyAt);
  }

  @Test
  void isDownAfterFourLossesAndRecoversOnOneReply() {
    history.answered(PEER, 1, 0);
    for (int i = 1; i < HealthProbeHistory.DOWN_THRESHOLD; i++) {
      history.missed(PEER, i);
      assertThat(history.of(PEER, i).health()).isNotEqualTo(PathHealth.DOWN);
    }
    history.missed(PEER, 9);
    assertThat(history.of(PEER, 10).health()).isEqualTo(PathHealth.DOWN);
    assertThat(history.of(PEER, 10).lastReplyAt()).isZero();
    history.answered(PEER, 1, 10);
    assertThat(history.of(PEER, 10))
        .returns(PathHealth.HEALTHY, HealthProbeHistory.ProbeSummary::health)
        .returns(10L, HealthProbeHistory.ProbeSummary::lastReplyAt);
  }

  @Test
  void isDegradedUntilLossesLeaveWindow() {
    for (int i = 0; i < 2 * HealthProbeHistory.DEGRADED_THRESHOLD; i++) {
      if (i % 2 == 0) {
        history.answered(PEER, 1, i);
      } else {
        history.missed(PEER, i);
      }
    }
    history.answered(PEER, 1, 9);
    assertThat(history.of(PEER, 10).health()).isEqualTo(PathHealth.DEGRADED);
    for (int i = 0; i < HealthProbeHistory.WINDOW_SIZE; i++) {
      history.answered(PEER, 1, i);
    }
    assertThat(history.of(PEER, 10).health()).isEqualTo(PathHealth.HEALTHY);
  }

  /** The prober may have exited, so missing results give no information about the path. */
  @Test
  void isUnknownWhenResultsAreStale() {
    history.answered(PEER, 1, 0);
    assertThat(history.of(PEER, HealthProbeHistory.STALE_AFTER_MILLIS).health())
        .isEqualTo(PathHealth.HEALTHY);
    assertThat(history.of(PEER, HealthProbeHistory.STALE_AFTER_MILLIS + 1))
        .returns(PathHealth.UNKNOWN, HealthProbeHistory.ProbeSummary::health)
        .returns(0L, HealthProbeHistory.ProbeSummary::lastReplyAt);
  }

  @Test
  void forgetsPeerThatIsNoLongerProbed() {
    history.answered(PEER, 1, 1);
    history.retain(Set.of());
    assertThat(history.of(PEER, 10)).isEqualTo(HealthProbeHistory.ProbeSummary.NONE);
  }

  @Test
  void reportsOutageOnlyAfterLongestStall() {
    history.answered(PEER, 1, 0);
    long first = 15_000;
    for (long now = first; now < first + PathQuality.STALL_MILLIS; now += 100) {
      history.missed(PEER, now);
      assertThat(history.of(PEER, now + 10_000).outage()).isFalse();
    }
    history.missed(PEER, first + PathQuality.STALL_MILLIS);
    assertThat(history.of(PEER, first + PathQuality.STALL_MILLIS).outage()).isTrue();
  }
}
