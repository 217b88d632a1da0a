// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

/**
 * Estimates the round-trip time and the loss of one path. The timeout for a reply follows from the
 * round-trip times and their variation (RFC 6298, section 2), and the caller applies its own
 * minimum. Not thread-safe.
 */
public final class PathRttLossEstimator {
  /** The longest timeout, in milliseconds. */
  public static final int MAX_MILLIS = 10_000;

  /**
   * The smallest margin above the round-trip time, which the RFC calls G. Without it, the timeout
   * on a steady link would be too tight for a late scheduling of the IKE daemon.
   */
  private static final int MIN_MARGIN_MILLIS = 200;

  /** The weight of the previous loss estimate in each new one. */
  private static final double LOSS_DECAY = 63 / 64.0;

  /**
   * The number of replies after a start or an outage between which earlier probes can still time
   * out.
   */
  private static final int RECOVERY_REPLIES = 8;

  private double smoothed = Double.NaN;
  private double variation;
  private double loss;
  private int unanswered;
  private long replies;
  private long sinceOutage = RECOVERY_REPLIES;

  /** Records the round-trip time of a reply, even if it arrived after its timeout. */
  public void addSample(double millis) {
    int lost = unanswered > 0 && millis > timeoutMillis() ? unanswered - 1 : unanswered;
    boolean first = Double.isNaN(smoothed);
    boolean outage = !first && lost > Math.max(4, quality().attempts());
    // An outage is no measure of the loss, unless the next one follows immediately.
    if (outage
        ? sinceOutage < RECOVERY_REPLIES
        : Math.min(sinceOutage, replies) >= RECOVERY_REPLIES) {
      loss = 1 - (1 - loss) * Math.pow(LOSS_DECAY, Math.min(lost, 16));
    }
    loss *= LOSS_DECAY;
    sinceOutage = outage ? 0 : sinceOutage + 1;
    replies++;
    unanswered = 0;
    if (first) {
      smoothed = millis;
      variation = millis / 2;
    } else {
      variation += (Math.abs(smoothed - millis) - variation) / 4;
      smoothed += (millis - smoothed) / 8;
    }
  }

  /** Records that a probe has timed out. */
  public void addTimeout() {
    unanswered++;
  }

  /** Discards the timeouts since the last reply, because their cause was not the link. */
  public void clearTimeouts() {
    unanswered = 0;
  }

  public PathQuality quality() {
    return new PathQuality(
        Double.isNaN(smoothed) ? 0 : smoothed, timeoutMillis(), loss, unanswered);
  }

  /** Returns the timeout in milliseconds, or 0 before the first sample. */
  public int timeoutMillis() {
    return Double.isNaN(smoothed)
        ? 0
        : (int) Math.min(MAX_MILLIS, smoothed + Math.max(MIN_MARGIN_MILLIS, 4 * variation));
  }
}
