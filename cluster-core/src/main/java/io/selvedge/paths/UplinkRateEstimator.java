// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Estimates the rate that an uplink passes without a queue, from the round-trip times of probes.
 * Like cake-autorate, it lowers the rate while the node's own traffic raises the delay, and raises
 * the rate while the traffic uses it up. It ignores loss, and compares the delay only with that of
 * the unloaded link. Rates are bits per second, and times are milliseconds. Not thread-safe.
 */
public final class UplinkRateEstimator {
  /** The initial and highest rate, which limits no uplink. */
  public static final long MAX_RATE = 10_000_000_000L;

  public static final long MIN_RATE = 64_000;

  /** The time for which every reply must be late, which exceeds the replies after a stall. */
  private static final int CONFIRM_MILLIS = 300;

  private static final int MIN_MARGIN_MILLIS = 15;

  /** The added delay that counts towards {@link #hasBufferbloat}. */
  private static final int BUFFERBLOAT_MILLIS = 50;

  private static final int BASELINE_SAMPLES = 15;
  private static final int RATE_WINDOW_MILLIS = 700;

  /** The number of the consecutive cut that tests the lowest rate. */
  private static final int LAST_CUT = 5;

  /**
   * A probe reply.
   *
   * @param at the time of its arrival, on a monotonic clock
   * @param sentBits a counter of the traffic that has left through the uplink
   * @param receivedBits a counter of the traffic that has arrived
   */
  public record Sample(long at, double roundTrip, long sentBits, long receivedBits) {}

  private final boolean applied;
  private final Deque<Sample> recent = new ArrayDeque<>();

  /** The latest round-trip times of the unloaded link. */
  private final Deque<Double> baseline = new ArrayDeque<>();

  private double rate = MAX_RATE;
  private boolean active;
  private long lateSince = Long.MAX_VALUE;
  private long congestedAt;
  private long baselineAt;
  private long nextCutAt;
  private int cuts;
  private double rateBeforeCuts;
  private double peakDelay;
  private double sentWithoutDelay;
  private long bloatedMillis;

  /** Creates an estimator whose rate limits the traffic, or one that only detects bufferbloat. */
  public UplinkRateEstimator(boolean applied) {
    this.applied = applied;
  }

  public long rate() {
    return (long) rate;
  }

  /** Returns whether the rate may have to change, so that five samples a second are needed. */
  public boolean needsFastSamples() {
    return applied && active;
  }

  /** Returns whether traffic has raised the delay for 30 s, without a pause of an hour. */
  public boolean hasBufferbloat() {
    return bloatedMillis >= 30_000;
  }

  /** Forgets the delay of the unloaded link, because the next samples are for another target. */
  public void clearBaseline() {
    baseline.clear();
  }

  public void add(Sample sample) {
    long now = sample.at();
    long elapsed = recent.isEmpty() ? 0 : Math.min(now - recent.getLast().at(), 2_000);
    recent.add(sample);
    while (recent.size() > 2 && now - recent.getFirst().at() > RATE_WINDOW_MILLIS) {
      recent.remove();
    }
    var first = recent.getFirst();
    double seconds = Math.max(1, now - first.at()) / 1e3;
    double sent = (sample.sentBits() - first.sentBits()) / seconds;
    // A download raises the delay too, and would suffer if its acknowledgements were limited.
    double floor =
        Math.max(MIN_RATE, (sample.receivedBits() - first.receivedBits()) / seconds / 10);
    boolean loaded = sent > 1.5 * floor;
    boolean saturated = sent > 0.75 * rate;
    if ((!loaded && cuts == 0) || baseline.size() < 4) {
      addToBaseline(sample);
    }
    double delay = sample.roundTrip() - threshold();
    active = saturated || (loaded && delay > 0);
    if (delay <= 0) {
      lateSince = Long.MAX_VALUE;
      cuts = 0;
      sentWithoutDelay += (sent - sentWithoutDelay) / 16;
      if (now - baselineAt > 5_000) { // The delay of a link also drifts under endless load.
        addToBaseline(sample);
      }
      if (saturated) {
        // The growth starts slowly near the rate of the last cut, and reaches tenfold after 6 s.
        // It is slower on a long path, which shows an excess later.
        double growth =
            Math.min(1, Math.pow((now - congestedAt) / 5_000.0, 2))
                * 350
                / (sample.roundTrip() + CONFIRM_MILLIS);
        rate = Math.min(MAX_RATE, rate * Math.exp(growth * Math.min(elapsed, 300) / 1e3));
      }
    } else {
      lateSince = Math.min(lateSince, now);
      if (now - lateSince >= CONFIRM_MILLIS && (loaded || cuts > 0)) {
        congestedAt = now;
        if (applied) {
          onCongestion(sample, delay, loaded ? Math.min(rate, sent) : rate, floor);
        } else if (delay > BUFFERBLOAT_MILLIS && sent > 2 * sentWithoutDelay) {
          bloatedMillis += elapsed;
        }
      }
    }
    if (now - congestedAt > 3_600_000) {
      bloatedMillis = 0;
    }
  }

  /** Lowers the rate once for each round trip, until the queue shrinks. */
  private void onCongestion(Sample sample, double delay, double sent, double floor) {
    peakDelay = Math.max(peakDelay, delay);
    if (sample.at() < nextCutAt) {
      return;
    }
    if (cuts == 0) {
      rateBeforeCuts = rate;
      rate = Math.max(floor, sent * Math.max(0.5, 0.88 - delay / 1_000));
      cuts++;
    } else if (delay > peakDelay - MIN_MARGIN_MILLIS) {
      rate = ++cuts < LAST_CUT ? Math.max(floor, sent / 2) : floor;
    }
    if (cuts > LAST_CUT) { // Even the lowest rate has not helped, so the delay is the path's own.
      rate = rateBeforeCuts;
      cuts = 0;
      clearBaseline();
    }
    peakDelay = delay;
    nextCutAt = sample.at() + (long) sample.roundTrip() + CONFIRM_MILLIS;
  }

  /** Returns the longest round-trip time that indicates no queue. */
  private double threshold() {
    var sorted = baseline.stream().sorted().toList();
    double lowest = sorted.getFirst();
    double median = sorted.get(sorted.size() / 2);
    if (recent.stream().allMatch(each -> each.roundTrip() < lowest - MIN_MARGIN_MILLIS)) {
      clearBaseline(); // The path has become shorter.
    }
    // Under load, the jitter of a link that keeps packets in order is always near its maximum.
    return median + Math.max(MIN_MARGIN_MILLIS, 2 * (median - lowest));
  }

  private void addToBaseline(Sample sample) {
    baselineAt = sample.at();
    baseline.add(sample.roundTrip());
    if (baseline.size() > BASELINE_SAMPLES) {
      baseline.remove();
    }
  }
}
