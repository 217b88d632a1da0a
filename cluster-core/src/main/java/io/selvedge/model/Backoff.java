// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.time.Duration;

/**
 * An immutable exponential backoff. The retry delay {@code pause} doubles after each failure, up to
 * {@code max}, and returns to {@code min} after a success.
 */
public record Backoff(Duration min, Duration max, Duration pause) {
  public Backoff {
    if (!min.isPositive() || min.compareTo(pause) > 0 || pause.compareTo(max) > 0) {
      throw new IllegalArgumentException(
          "backoff requires 0 < min <= pause <= max, got min %s, pause %s, max %s"
              .formatted(min, pause, max));
    }
  }

  /** Creates a backoff that starts with the delay {@code min}. */
  public static Backoff between(Duration min, Duration max) {
    return new Backoff(min, max, min);
  }

  /** Returns a backoff with twice the current delay, capped at {@code max}. */
  public Backoff doubled() {
    boolean capped = pause.compareTo(max.minus(pause)) >= 0;
    return new Backoff(min, max, capped ? max : pause.multipliedBy(2));
  }

  /**
   * Returns {@code delay} doubled {@code times} times, but at most {@code max}. This form is for
   * callers that store a plain number, in any unit such as milliseconds or ticks.
   *
   * @param delay the initial delay; positive
   * @param times the number of doublings; not negative, and a large value does not overflow
   */
  public static long delayAfter(long delay, int times, long max) {
    return times >= Long.numberOfLeadingZeros(delay) ? max : Math.min(delay << times, max);
  }

  /** Returns a backoff with the minimum delay, for use after a success. */
  public Backoff reset() {
    return between(min, max);
  }
}
