// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.replication.gossip.GossipRateLimitTier;
import java.time.Instant;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FloodDetectorTest {
  private static final IpAddress SENDER = IpAddress.parse("100.64.0.11");

  private static final int DELAY_SECONDS = 3;

  private GossipRateLimitTier rateClass = GossipRateLimitTier.EDGE;
  private final FloodDetector detector = new FloodDetector(_ -> rateClass);
  private Instant now = Instant.EPOCH;

  @Test
  void doesNotFlagEdgeAtItsAllowedRate() {
    IntStream.range(0, DELAY_SECONDS * FloodLimits.PEAK_SEND.tokens())
        .forEach(_ -> detector.admitGossip(SENDER, Instant.EPOCH));
    send(
        FloodLimits.PEAK_SEND.tokens(),
        FloodLimits.GOSSIP_SEND.burst() / FloodLimits.PEAK_SEND.tokens() - 1,
        detector::admitGossip);
    send(FloodLimits.GOSSIP_SEND.tokens(), 3_600, detector::admitGossip);
    send(
        FloodLimits.PEAK_SEND.tokens(),
        FloodLimits.GOSSIP_SEND.burst() / FloodLimits.PEAK_SEND.tokens(),
        detector::admitReport);
    send(FloodLimits.REPORT_SEND.tokens(), 3_600, detector::admitReport);

    assertThat(detector.takeOffenders()).isEmpty();
  }

  @Test
  void detectsFloodBelowKernelLimit() {
    send(300, 3, detector::admitGossip);
    assertThat(detector.takeOffenders()).containsExactly(SENDER);
    assertThat(detector.takeOffenders()).isEmpty();

    send(100, 60, detector::admitReport);
    assertThat(detector.takeOffenders()).containsExactly(SENDER);
  }

  @Test
  void acceptsConnectorAtPeakRateIndefinitely() {
    rateClass = GossipRateLimitTier.CONNECTOR;
    send(FloodLimits.PEAK_SEND.tokens(), 3_600, gossipExpecting(true));
    assertThat(detector.takeOffenders()).isEmpty();
  }

  @Test
  void dropsConnectorAbovePeakRateAndFlagsItFarAbove() {
    rateClass = GossipRateLimitTier.CONNECTOR;
    send(FloodLimits.FLOOD_CONNECTOR.tokens(), 60, detector::admitReport);
    assertThat(detector.admitReport(SENDER, now)).isFalse();
    assertThat(detector.admitGossip(SENDER, now)).isTrue();
    send(FloodLimits.FLOOD_CONNECTOR.tokens(), 2, detector::admitGossip);
    send(FloodLimits.FLOOD_CONNECTOR.tokens(), 60, gossipExpecting(false));
    send(FloodLimits.PEAK_SEND.tokens(), 2, detector::admitGossip);
    send(FloodLimits.PEAK_SEND.tokens(), 60, gossipExpecting(true));
    assertThat(detector.takeOffenders()).isEmpty();

    send(300, 4, detector::admitGossip);
    assertThat(detector.takeOffenders()).containsExactly(SENDER);
  }

  @Test
  void doesNotLimitAuthority() {
    rateClass = GossipRateLimitTier.AUTHORITY;
    send(300, 60, gossipExpecting(true));
    assertThat(detector.takeOffenders()).isEmpty();
  }

  private BiConsumer<IpAddress, Instant> gossipExpecting(boolean accepted) {
    return (from, at) -> assertThat(detector.admitGossip(from, at)).isEqualTo(accepted);
  }

  private void send(int perSecond, int seconds, BiConsumer<IpAddress, Instant> receiver) {
    for (long i = 0; i < (long) perSecond * seconds; i++) {
      receiver.accept(SENDER, now.plusMillis(i * 1_000 / perSecond));
    }
    now = now.plusSeconds(seconds);
  }
}
