// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.model.HybridTimestamp;
import java.time.Duration;
import java.time.Instant;

/**
 * A hybrid logical clock (Kulkarni et al., 2014). It follows the wall clock, never goes backwards,
 * and stays ahead of every timestamp that it has accepted. Not thread-safe.
 */
public final class HybridClock {
  /**
   * The maximum time by which an untrusted timestamp may be ahead of the local wall clock and still
   * be accepted.
   */
  public static final Duration MAX_SKEW = Duration.ofMinutes(1);

  private HybridTimestamp last;

  /**
   * Creates a clock that continues after the given timestamp, such as the last one of a previous
   * process.
   */
  public HybridClock(HybridTimestamp last) {
    this.last = last;
  }

  public HybridTimestamp last() {
    return last;
  }

  /** Returns a new timestamp that is later than all previous ones. */
  public HybridTimestamp next(Instant now) {
    long millis = Math.max(0, now.toEpochMilli());
    if (millis > last.millis()) {
      last = new HybridTimestamp(millis, 0);
    } else if (last.count() < Integer.MAX_VALUE) {
      last = new HybridTimestamp(last.millis(), last.count() + 1);
    } else {
      last = new HybridTimestamp(last.millis() + 1, 0);
    }
    return last;
  }

  /** Advances the clock to a timestamp from a trusted source, if that timestamp is later. */
  public void follow(HybridTimestamp remote) {
    last = last.max(remote);
  }

  /**
   * Advances the clock to a timestamp from an untrusted source. A timestamp that is too far ahead
   * of the wall clock is ignored, so that one node cannot push all clocks forward.
   */
  public void observe(HybridTimestamp remote, Instant now) {
    if (remote.millis() <= now.plus(MAX_SKEW).toEpochMilli()) {
      follow(remote);
    }
  }

  /**
   * Returns whether this clock is further ahead of the wall clock than remote timestamps can
   * explain, which means that the wall clock was set back.
   */
  public boolean isTooFarAhead(Instant now) {
    return last.millis() > now.plus(MAX_SKEW).toEpochMilli();
  }
}
