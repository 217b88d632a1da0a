// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.ratelimit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Checks that each limit for receiving has its margin above the matching limit for sending. */
class FloodLimitsTest {
  @Test
  void gossipLimitsExceedTheRatesOfHonestSenders() {
    var sent = FloodLimits.GOSSIP_SEND;
    int peak = FloodLimits.PEAK_SEND.tokens() * 9 / 8;
    int burst = FloodLimits.PEAK_SEND.burst();
    assertThat(FloodLimits.GOSSIP_RECEIVE).isEqualTo(new TokenBucketRate(peak, 1, burst + peak));
    assertThat(FloodLimits.FLOOD_PEAK).isEqualTo(new TokenBucketRate(peak, 1, burst + 3 * peak));
    assertThat(FloodLimits.FLOOD_GOSSIP)
        .isEqualTo(new TokenBucketRate(sent.tokens() * 3 / 2, 1, sent.burst() * 5 / 4));
  }

  @Test
  void reportLimitsExceedTheRatesOfHonestSenders() {
    var sent = FloodLimits.REPORT_SEND;
    var journal = FloodLimits.JOURNAL_SEND;
    assertThat(FloodLimits.FLOOD_REPORTS)
        .isEqualTo(new TokenBucketRate(sent.tokens() * 5 / 4, 1, sent.burst() * 5 / 4));
    assertThat(FloodLimits.JOURNAL_RECEIVE)
        .isEqualTo(new TokenBucketRate(journal.tokens() * 4 / 3, 1, 2 * journal.burst()));
    // A message costs at least 4 journal tokens, and the margin is a factor of 2.
    assertThat(FloodLimits.REPORT_MESSAGES)
        .isEqualTo(new TokenBucketRate(journal.tokens() / 2, 1, journal.burst() / 2));
  }
}
