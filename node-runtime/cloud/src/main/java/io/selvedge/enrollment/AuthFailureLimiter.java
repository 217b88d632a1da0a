// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;

/** How often each address was wrong of late, so that nobody asks on and on. */
final class AuthFailureLimiter {
    static final int MAX = 20;
    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final int ADDRESSES_MAX = 4_096;

    private record Count(Instant since, int guesses) {
        /** Not when the clock was set back since. */
        boolean isOfLate(Instant now) {
            return !now.isBefore(since) && now.isBefore(since.plus(MINUTE));
        }
    }

    private final LinkedHashMap<InetAddress, Count> counts =
            new LinkedHashMap<>(16, 0.75f, true) {
                private static final long serialVersionUID = 1;

                @Override
                protected boolean removeEldestEntry(Map.Entry<InetAddress, Count> eldest) {
                    return size() > ADDRESSES_MAX;
                }
            };

    synchronized boolean areTooMany(InetAddress from, Instant now) {
        var count = counts.get(from);
        return count != null && count.isOfLate(now) && count.guesses() >= MAX;
    }

    synchronized void add(InetAddress from, Instant now) {
        counts.merge(
                from,
                new Count(now, 1),
                (before, first) ->
                        before.isOfLate(now)
                                ? new Count(before.since(), before.guesses() + 1)
                                : first);
    }
}
