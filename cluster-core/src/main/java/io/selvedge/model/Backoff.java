// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.time.Duration;

/**
 * How long to wait before the next try of what fails: {@code pause} now, twice as long after each
 * failure, never above {@code max}, and {@code min} again after a success.
 */
public record Backoff(Duration min, Duration max, Duration pause) {
    public Backoff {
        if (!min.isPositive() || min.compareTo(pause) > 0 || pause.compareTo(max) > 0) {
            throw new IllegalArgumentException(
                    "a back-off needs 0 < min <= pause <= max, not min %s, pause %s, max %s"
                            .formatted(min, pause, max));
        }
    }

    /** Begins with the shortest pause. */
    public static Backoff between(Duration min, Duration max) {
        return new Backoff(min, max, min);
    }

    /** For the try after the next. */
    public Backoff doubled() {
        boolean longest = pause.compareTo(max.minus(pause)) >= 0;
        return new Backoff(min, max, longest ? max : pause.multipliedBy(2));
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

    /** For whoever had success. */
    public Backoff reset() {
        return between(min, max);
    }
}
