// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import org.junit.jupiter.api.Test;

/** Tests the comparison of two paths with different round-trip times. */
class ProbeReplyLogTest {
  private static final IpAddress PEER = IpAddress.parse("100.71.0.11");
  private static final IpAddress RELAY = IpAddress.parse("100.71.0.10");

  private final ProbeReplyLog log = new ProbeReplyLog();

  /** Returns the time at which replies from the relay first make the peer unresponsive. */
  private long unresponsiveAt(long from, long relayRoundTrip) {
    for (long now = from; now < 60_000; now += ProbeReplyLog.MIN_PROBE_GAP_MILLIS) {
      log.answered(RELAY, relayRoundTrip, now);
      if (log.isUnresponsive(PEER, RELAY, now)) {
        return now;
      }
    }
    return Long.MAX_VALUE;
  }

  @Test
  void ignoresRepliesOfSlowRelayToProbesThatPeerHasAnswered() {
    log.answered(PEER, 1, 2_000);

    assertThat(unresponsiveAt(3_000, 3_000)).isBetween(6_500L, 6_700L);
  }

  @Test
  void doesNotCountRepliesToProbesOfEarlierPath() {
    log.forget(PEER, 1_000);

    log.answered(PEER, 600, 1_500);
    assertThat(log.count(PEER)).isZero();
    log.answered(PEER, 600, 1_600);
    assertThat(log.count(PEER)).isOne();
  }

  @Test
  void waitsForRepliesOfSlowPeer() {
    log.answered(PEER, 3_000, 0);

    assertThat(unresponsiveAt(1_000, 1)).isBetween(5_500L, 5_700L);
  }
}
