// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.paths.UplinkRateEstimator.Sample;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the estimator against a fluid model of a link with a FIFO queue of one second. */
class UplinkRateEstimatorTest {
  private static final int STEP_MILLIS = 10;

  private record Reply(long at, double roundTrip) {}

  /** The share of the link's rate that was used, and the median time in its queue. */
  private record Result(double utilization, double queueMillis) {}

  private UplinkRateEstimator estimator = new UplinkRateEstimator(true);
  private final SplittableRandom random = new SplittableRandom(1);
  private final Queue<Reply> replies = new PriorityQueue<>(Comparator.comparingLong(Reply::at));
  private double linkRate = 20e6;
  private double demand;
  private double download;
  private double baseMillis = 40;
  private double jitterMillis;
  private double loss;
  private double queueMillis;
  private double packetBits = 12_000;
  private double sent;
  private double packets;
  private double received;
  private long now;

  @BeforeEach
  void idle() {
    run(40);
  }

  @Test
  void followsChangingRate() {
    demand = 100e6;
    for (double rate : List.of(20e6, 2e6, 20e6, 2e6, 20e6)) {
      linkRate = rate;
      var result = run(30);
      assertThat(result.utilization()).as("at %s bit/s", rate).isGreaterThan(0.7);
      assertThat(result.queueMillis()).as("at %s bit/s", rate).isLessThan(50);
    }
  }

  @ParameterizedTest
  @CsvSource({"1500, 0", "40, 0.3"})
  void leavesDistantOrLossyLinkAlone(double base, double lost) {
    baseMillis = base;
    loss = lost;
    run(60);
    demand = 10e6;
    run(600);
    assertThat(estimator.rate()).isEqualTo(UplinkRateEstimator.MAX_RATE);
    assertThat(estimator.needsFastSamples()).isFalse();
  }

  /** The jitter is estimated from few samples, so a load can cause one series of cuts. */
  @Test
  void hardlyLimitsLinkWithMuchJitter() {
    baseMillis = 200;
    jitterMillis = 160;
    run(60);
    demand = 10e6;
    run(600);
    assertThat(sent).isGreaterThan(0.98 * 600 * demand);
  }

  @ParameterizedTest
  @CsvSource({"40, 70", "40, 640", "640, 40"})
  void recoversWhenThePathChangesItsLengthUnderLoad(double before, double after) {
    baseMillis = before;
    run(60);
    demand = 100e6;
    run(30);
    baseMillis = after;
    assertThat(run(30).utilization()).isGreaterThan(0.5);
    var result = run(60);
    assertThat(result.utilization()).isGreaterThan(0.7);
    assertThat(result.queueMillis()).isLessThan(100);
  }

  @Test
  void doesNotRaiseItsBaselineUnderEndlessLoad() {
    demand = 100e6;
    run(3_600);
    assertThat(run(60).queueMillis()).isLessThan(20);
  }

  @Test
  void findsTheRateIfItStartsDuringAnUpload() {
    estimator = new UplinkRateEstimator(true);
    demand = 25e6;
    queueMillis = 1_000;
    run(60);
    assertThat(run(60).queueMillis()).isLessThan(20);
  }

  @Test
  void findsTheRateDuringAFlood() {
    linkRate = 1e6;
    demand = 30e6;
    run(300);
    assertThat(run(60).queueMillis()).isLessThan(20);
  }

  @Test
  void findsTheRateAgainAfterTheDelayOfAnotherHostHasEnded() {
    demand = 25e6;
    run(30);
    baseMillis = 240;
    run(60);
    baseMillis = 40;
    run(120);
    assertThat(run(60).queueMillis()).isLessThan(20);
  }

  @Test
  void findsTheRateWhileItReceivesMuchMoreFromTheLan() {
    download = 1e9;
    demand = 25e6;
    assertThat(run(60).queueMillis()).isLessThan(20);
  }

  @Test
  void hardlyLimitsLightTrafficDuringBurstsOfAnotherHost() {
    demand = 2e6;
    run(10);
    double before = sent;
    for (int i = 0; i < 12; i++) {
      baseMillis = 190;
      run(2);
      baseMillis = 40;
      run(8);
    }
    assertThat(sent - before).isGreaterThan(0.75 * 120 * demand);
  }

  @Test
  void ignoresTheDelayOfDownloads() {
    download = 20e6;
    demand = 1e6;
    packetBits = 1_600;
    baseMillis = 500;
    run(120);
    assertThat(estimator.rate()).isEqualTo(UplinkRateEstimator.MAX_RATE);
  }

  @Test
  void reportsOnlyLastingBufferbloatOfItsOwnTraffic() {
    estimator = new UplinkRateEstimator(false);
    demand = 1e6;
    run(120);
    baseMillis = 500; // Another host fills the queue.
    run(120);
    assertThat(estimator.hasBufferbloat()).isFalse();
    baseMillis = 40;
    run(60);
    demand = 25e6;
    run(15);
    assertThat(estimator.hasBufferbloat()).isFalse();
    run(30);
    assertThat(estimator.hasBufferbloat()).isTrue();
    demand = 0;
    run(3_700);
    assertThat(estimator.hasBufferbloat()).isFalse();
  }

  private Result run(int seconds) {
    var delays = new ArrayList<Double>();
    double busyMillis = 0;
    for (long end = now + seconds * 1_000L; now < end; now += STEP_MILLIS) {
      double rate = Math.min(demand, (double) estimator.rate());
      sent += rate * STEP_MILLIS / 1e3;
      packets += rate * STEP_MILLIS / 1e3 / packetBits;
      received += download * STEP_MILLIS / 1e3;
      double backlog = queueMillis + STEP_MILLIS * rate / linkRate;
      busyMillis += Math.min(backlog, STEP_MILLIS);
      queueMillis = Math.clamp(backlog - STEP_MILLIS, 0, 1_000);
      delays.add(queueMillis);
      int period = estimator.needsFastSamples() ? 200 : 2_000;
      if (now % period == 0
          && random.nextDouble() < (1 - loss) * (queueMillis < 1_000 ? 1 : linkRate / rate)) {
        // A link that keeps packets in order delays each of them as much as its predecessors.
        double jitter = demand > 0 ? 0.9 : random.doubles(2).sum() - 1;
        double roundTrip = baseMillis + queueMillis + jitter * jitterMillis;
        replies.add(new Reply(now + (long) roundTrip, roundTrip));
      }
      while (!replies.isEmpty() && replies.element().at() <= now) {
        estimator.add(
            new Sample(
                now, replies.remove().roundTrip(), (long) sent, (long) packets, (long) received));
      }
    }
    delays.sort(null);
    return new Result(busyMillis / seconds / 1e3, delays.get(delays.size() / 2));
  }
}
