// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

/**
 * Rate-limits the polling of IKE SAs on a connector with many peers. The IKE daemon's cost for
 * listing SAs is quadratic in their number, and polls are most frequent while the daemon is busy
 * establishing them. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
final class SaPollThrottle {
    /**
     * The number of tunnels at which throttling starts. With fewer tunnels, a poll takes only tens
     * of milliseconds.
     */
    private static final int MIN_TUNNELS = 256;

    /** The pause after a poll, as a multiple of the poll's duration. */
    private static final int PAUSE_FACTOR = 9;

    private static final long PAUSE_MAX_MILLIS = 10_000;

    private long due = Long.MIN_VALUE;

    boolean isDue(long now) {
        return now >= due;
    }

    /**
     * Records a completed poll and schedules the next poll.
     *
     * @param established the number of established tunnels that the poll found
     */
    void recordPoll(long established, long from, long until) {
        due =
                established < MIN_TUNNELS
                        ? until
                        : until + Math.min(PAUSE_FACTOR * (until - from), PAUSE_MAX_MILLIS);
    }
}
