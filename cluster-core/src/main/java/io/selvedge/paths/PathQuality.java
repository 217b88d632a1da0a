// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

/**
 * The measured round-trip time and loss of one path, and the thresholds that follow from them.
 *
 * @param roundTripMillis the smoothed round-trip time, or 0 before the first reply
 * @param timeoutMillis the time to wait for a reply, or 0 before the first reply
 * @param loss the share of about the last 64 probes that got no reply, from 0 to 1, without outages
 * @param unanswered the number of probes that have timed out since the last reply
 */
public record PathQuality(double roundTripMillis, int timeoutMillis, double loss, int unanswered) {
  /** The quality of a path that has not been probed. */
  public static final PathQuality UNKNOWN = new PathQuality(0, 0, 0, 0);

  /** The longest pause in which a link counts as stalled, as in a handover, and not as down. */
  public static final int STALL_MILLIS = 5_000;

  public boolean isMeasured() {
    return timeoutMillis > 0;
  }

  /**
   * Returns the number of attempts, from 1 to 40, of which at least one succeeds with a probability
   * of 99.99%. A loss below 2% counts as none.
   */
  public int attempts() {
    return loss < 0.02 ? 1 : (int) Math.ceil(Math.log(1e-4) / Math.log(Math.min(loss, 0.79)));
  }

  /** Returns whether the usual loss explains the unanswered probes in about 1% of cases only. */
  public boolean isSuspect() {
    return 2 * unanswered >= attempts();
  }

  /** Returns whether at least {@code minimum} probes, and all {@link #attempts}, have failed. */
  public boolean hasFailed(int minimum) {
    return unanswered >= Math.max(minimum, attempts());
  }

  /** Returns the time for one IKE exchange, whose request is retransmitted every two seconds. */
  public long exchangeMillis() {
    return timeoutMillis + 2_000L * (attempts() - 1);
  }
}
