// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.ratelimit.BoundedCache;
import io.selvedge.ratelimit.FloodLimits;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;

/**
 * Counts failed join requests per source address, so that an address can be blocked after 20 failures within a minute. Thread-safe.
 */
final class AuthFailureLimiter {
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private record Count(Instant since, int guesses) {
        /**
         * Returns whether the counting window is still open. Returns false if the clock was set back to before its start.
         */
        boolean isOfLate(Instant now) {
            return !now.isBefore(since) && now.isBefore(since.plus(MINUTE));
        }
    }

    private final BoundedCache<InetAddress, Count> counts =
            new BoundedCache<>(FloodLimits.MAX_JOIN_SENDERS);

    synchronized boolean areTooMany(InetAddress from, Instant now) {
        var count = counts.get(from);
        return count != null
                && count.isOfLate(now)
                && count.guesses() >= FloodLimits.MAX_ENROLL_FAILURES;
    }

    synchronized void add(InetAddress from, Instant now) {
        var count = counts.get(from);
        var open = count != null && count.isOfLate(now) ? count : new Count(now, 0);
        counts.put(from, new Count(open.since(), open.guesses() + 1));
    }
}
