// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import java.time.Duration;

/**
 * When something may be told that happens seldom on most hosts, and all the time on some: soon for
 * a few times, and then rarely. Used by one thread at a time; times are nanoseconds of a clock that
 * never jumps.
 */
final class EventThrottle {
    private static final long GAP = Duration.ofSeconds(5).toNanos();
    private static final long IN_THE_LONG_RUN = Duration.ofMinutes(2).toNanos();
    private static final int SOON = 10;

    private long last;

    /** When all that was told would have been, at the pace of the long run. */
    private long paid;

    EventThrottle(long now) {
        last = now - GAP;
        paid = now;
    }

    /** Takes a turn, and says how long it is until then. */
    long take(long now) {
        long wait = Math.max(0, Math.max(last + GAP - now, paid - SOON * IN_THE_LONG_RUN - now));
        last = now + wait;
        paid = (paid - last > 0 ? paid : last) + IN_THE_LONG_RUN;
        return wait;
    }
}
