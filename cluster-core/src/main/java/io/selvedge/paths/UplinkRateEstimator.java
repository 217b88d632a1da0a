// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.ToLongFunction;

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

  private static final int RATE_WINDOW_MILLIS = 700;

  private static final int MAX_CUTS = 4;
  private static final int FIRST_TRIAL_MILLIS = 10_000;

  /**
   * A probe reply.
   *
   * @param at the time of its arrival, on a monotonic clock
   * @param sentBits a counter of the traffic that has left through the uplink
   * @param receivedBits a counter of the traffic that has arrived, which may include the LAN
   */
  public record Sample(
      long at, double roundTrip, long sentBits, long sentPackets, long receivedBits) {}

  private final boolean applied;
  private final Deque<Sample> recent = new ArrayDeque<>();

  /** The round-trip time without a queue. It falls at once, and rises slowly. */
  private double baseline = Double.MAX_VALUE;

  private double jitter;
  private double lastChange;
  private double rate = MAX_RATE;
  private boolean active;
  private long lateSince = Long.MAX_VALUE;
  private long congestedAt;
  private long nextCutAt;

  /** The number of cuts since the replies have become late. */
  private int cuts;

  private double sentBeforeCuts;

  /** The longest round-trip time that was normal when the link was last idle, or 0. */
  private double idleThreshold;

  private long trialMillis = FIRST_TRIAL_MILLIS;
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
    baseline = Double.MAX_VALUE;
    idleThreshold = 0;
    trialMillis = FIRST_TRIAL_MILLIS;
  }

  public void add(Sample sample) {
    long now = sample.at();
    var previous = recent.isEmpty() ? sample : recent.getLast();
    long elapsed = Math.min(now - previous.at(), 2_000);
    recent.add(sample);
    while (recent.size() > 2 && now - recent.getFirst().at() > RATE_WINDOW_MILLIS) {
      recent.remove();
    }
    double sent = perSecond(Sample::sentBits);
    // A download raises the delay too, and would suffer if its acknowledgements were limited. They
    // need at most a tenth of its rate, and 300 bytes each.
    double floor =
        Math.max(
            MIN_RATE,
            Math.min(perSecond(Sample::receivedBits) / 10, perSecond(Sample::sentPackets) * 2_400));
    boolean loaded = sent > 1.5 * floor;
    double roundTrip = sample.roundTrip();
    baseline = Math.min(baseline, roundTrip);
    double threshold = baseline + Math.max(MIN_MARGIN_MILLIS, 9 * jitter);
    double delay = roundTrip - threshold;
    boolean hasNoOwnQueue = delay <= 0 || (!loaded && cuts == 0);
    if (hasNoOwnQueue) {
      baseline += (roundTrip - baseline) / (loaded ? 16 : 3);
    }
    if (hasNoOwnQueue || applied) {
      // Only a reversal counts as jitter. A queue grows and shrinks steadily.
      double change = roundTrip - previous.roundTrip();
      double reversal =
          change * lastChange < 0 ? Math.min(Math.abs(change), Math.abs(lastChange)) : 0;
      jitter += (Math.min(reversal, 8 * jitter + 50) - jitter) / 24;
      lastChange = change;
    }
    active = sent > 0.75 * rate || (loaded && delay > 0);
    if (elapsed > 0 && sent < MIN_RATE && cuts == 0) {
      idleThreshold = threshold;
    }
    if (delay > 0) {
      lateSince = Math.min(lateSince, now);
      if (now - lateSince >= CONFIRM_MILLIS && (loaded || cuts > 0)) {
        congestedAt = now;
        if (applied) {
          onCongestion(sample, delay, loaded ? Math.min(rate, sent) : rate, floor);
        } else if (delay > BUFFERBLOAT_MILLIS && sent > 1.2 * sentWithoutDelay) {
          bloatedMillis += elapsed;
        }
      }
      return;
    }
    lateSince = Long.MAX_VALUE;
    cuts = 0;
    sentWithoutDelay += (sent - sentWithoutDelay) / 16;
    if (now - congestedAt > 3_600_000) {
      bloatedMillis = 0;
    }
    if (applied && loaded && roundTrip > idleThreshold && now - congestedAt > trialMillis) {
      // A baseline that was measured under load may include a queue, which a lower rate drains.
      rate = 0.75 * Math.min(rate, sent);
      sentBeforeCuts = 0;
      congestedAt = now;
      trialMillis = Math.min(2 * trialMillis, 600_000);
    } else if (active) {
      // The growth starts slowly near the rate of the last cut, and reaches tenfold after 6 s.
      // It is slower on a long path, which shows an excess later.
      double growth =
          rate < 0.7 * sentBeforeCuts ? 1 : Math.min(1, Math.pow((now - congestedAt) / 5e3, 2));
      double rounds = Math.min(elapsed, 300) / (roundTrip + CONFIRM_MILLIS);
      rate = Math.min(MAX_RATE, rate * Math.exp(0.35 * growth * rounds));
    }
  }

  /** Lowers the rate once for each round trip, until the queue shrinks. */
  private void onCongestion(Sample sample, double delay, double sent, double floor) {
    peakDelay = Math.max(peakDelay, delay);
    if (sample.at() < nextCutAt) {
      return;
    }
    if (cuts == 0) {
      sentBeforeCuts = sent;
      rate = Math.max(floor, sent * Math.max(0.5, 0.88 - delay / 1_000));
      cuts++;
    } else if (delay > peakDelay - MIN_MARGIN_MILLIS) {
      rate = Math.max(floor, sent / 2);
      // If cuts do not help, the delay has another cause, unless a flood displaces most probes.
      if (recent.size() > 2 && ++cuts > MAX_CUTS) {
        rate = sentBeforeCuts;
        cuts = 0;
        clearBaseline();
      }
    }
    peakDelay = delay;
    nextCutAt = sample.at() + (long) sample.roundTrip() + CONFIRM_MILLIS;
  }

  private double perSecond(ToLongFunction<Sample> counter) {
    return 1e3
        * (counter.applyAsLong(recent.getLast()) - counter.applyAsLong(recent.getFirst()))
        / Math.max(1, recent.getLast().at() - recent.getFirst().at());
  }
}
