// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import io.selvedge.ratelimit.Rate;
import io.selvedge.ratelimit.TokenBucket;
import java.time.Duration;
import java.time.Instant;

/**
 * Says when views are better gathered than each acted on. What follows a view costs by the size of
 * the fabric, however little has changed: while thousands of records come, to follow each would
 * leave no time for the rest. A single change never waits. Owned by one thread; times are
 * milliseconds of a clock that never jumps.
 */
final class ViewDebouncer {
    /** Records that may come at once, and in each second, before it is a bulk. */
    static final int AT_ONCE = 32;

    static final int PER_SECOND = 4;

    /** Some five times what a node costs in a pass. */
    private static final long MILLIS_PER_NODE = 4;

    private static final long MILLIS_MAX = 5_000;

    /** A shorter one wins nothing. */
    private static final long MILLIS_MIN = 250;

    /** Stored records drain this bucket. Views are debounced while it is less than half full. */
    private final TokenBucket recent =
            new TokenBucket(new Rate(PER_SECOND, 1, 2 * AT_ONCE), Instant.EPOCH);

    private long toldAt = Long.MIN_VALUE / 2;

    void stored(int records, long now) {
        recent.drain(records, Instant.ofEpochMilli(now));
    }

    void told(long now) {
        toldAt = now;
    }

    /** For how long a view of so many nodes is to wait for more; zero for not at all. */
    Duration pause(int nodes, long now) {
        long between = Math.min(nodes * MILLIS_PER_NODE, MILLIS_MAX);
        boolean bulk = recent.millisUntil(AT_ONCE, Instant.ofEpochMilli(now)) > 0;
        return Duration.ofMillis(
                bulk && between >= MILLIS_MIN ? Math.max(0, toldAt + between - now) : 0);
    }
}
