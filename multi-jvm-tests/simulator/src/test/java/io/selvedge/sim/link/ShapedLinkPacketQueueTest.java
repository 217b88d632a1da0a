// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.util.Arrays;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShapedLinkPacketQueueTest {
  /** Returns the arrival times of packets of 1,250 bytes that are sent at a fixed interval. */
  private static double[] arrivals(String text, int packets, double gapMillis, long seed) {
    var queue = new ShapedLinkPacketQueue(1, seed);
    var profile = LinkProfile.parse(text);
    return IntStream.range(0, packets)
        .mapToDouble(i -> queue.send(profile, 1_250, i * gapMillis))
        .toArray();
  }

  @Test
  void delaysWithinJitterAndKeepsOrder() {
    var arrivals = arrivals("delay=0.1s jitter=80ms", 1_000, 20, 1);

    assertThat(arrivals).isSorted();
    var delays =
        IntStream.range(0, 1_000).mapToDouble(i -> arrivals[i] - i * 20).summaryStatistics();
    assertThat(delays.getMin()).isBetween(20.0, 60.0);
    assertThat(delays.getMax()).isBetween(170.0, 180.0);
  }

  @Test
  void letsReorderedPacketsSkipDelay() {
    var arrivals = arrivals("delay=40ms reorder=25%", 10_000, 1, 1);

    var delays = IntStream.range(0, 10_000).mapToObj(i -> arrivals[i] - i).toList();
    assertThat(delays).containsOnly(0.0, 40.0);
    assertThat(delays).filteredOn(delay -> delay == 0).hasSizeBetween(2_350, 2_650);
  }

  @ParameterizedTest
  @CsvSource({"4g, 10000", "duplicate=10%, 11000"})
  void duplicatesFractionOfPackets(String text, int expected) {
    var queue = new ShapedLinkPacketQueue(1, 1);
    var profile = LinkProfile.parse(text);

    assertThat(IntStream.range(0, 10_000).map(_ -> queue.copies(profile)).sum())
        .isCloseTo(expected, withinPercentage(1));
  }

  @Test
  void dropsPacketsThatWouldWaitTooLong() {
    assertThat(arrivals("rate=1mbit queue=25ms", 5, 0, 1))
        .containsExactly(10, 20, 30, ShapedLinkPacketQueue.LOST, ShapedLinkPacketQueue.LOST);
  }

  @ParameterizedTest
  @CsvSource({"loss=20%, 1.25", "lossy burst=8, 8"})
  void losesPacketsInBurstsOfMeanLength(String profile, double burst) {
    var arrivals = arrivals(profile, 200_000, 10, 1);

    double lost = (double) Arrays.stream(arrivals).filter(Double::isInfinite).count();
    long bursts =
        IntStream.range(1, arrivals.length)
            .filter(i -> Double.isInfinite(arrivals[i]) && Double.isFinite(arrivals[i - 1]))
            .count();
    assertThat(lost).isCloseTo(40_000, withinPercentage(5));
    assertThat(lost / bursts).isCloseTo(burst, withinPercentage(5));
  }

  @Test
  void stallsBothDirectionsAtOnceWithoutLoss() {
    var arrivals = arrivals("stall=2s", 600, 100, 1);

    assertThat(arrivals)
        .isEqualTo(arrivals("stall=2s", 600, 100, 2))
        .doesNotContain(ShapedLinkPacketQueue.LOST);
    assertThat(IntStream.range(0, 600).filter(i -> arrivals[i] > i * 100)).hasSize(40);
  }

  @ParameterizedTest
  @CsvSource({
    "5g, unknown link profile '5g'; use one of [4g",
    "4g satellite, unknown link setting 'satellite'",
    "speed=1mbit, unknown link setting 'speed=1mbit'",
    "delay=100, invalid link setting 'delay=100'; use a time",
    "loss=101%, use a percentage",
    "rate=0kbit, use a rate from 1kbit",
    "loss=90% burst=2, raise or omit burst"
  })
  void rejectsInvalidProfile(String text, String message) {
    assertThatThrownBy(() -> LinkProfile.parse(text)).hasMessageContaining(message);
  }
}
