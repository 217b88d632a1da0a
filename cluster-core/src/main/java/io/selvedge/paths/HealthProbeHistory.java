// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Stores the recent results of health probes, which follow the same route as pod traffic, and
 * derives the health of each path. Thresholds are probe counts rather than durations, because the
 * probe rate increases after a loss. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class HealthProbeHistory {
    /** The number of consecutive lost probes after which a path is down. */
    public static final int DOWN_THRESHOLD = 4;

    /**
     * The number of lost probes among the last {@value #WINDOW_SIZE} at which a path is degraded.
     */
    static final int DEGRADED_THRESHOLD = 3;

    static final int WINDOW_SIZE = 10;

    /**
     * The time without any probe result after which the health is unknown, because the prober is
     * evidently not running.
     */
    static final long STALE_AFTER_MILLIS = 50_000;

    private final Map<IpAddress, ProbeWindow> windows = new HashMap<>();

    /**
     * A summary of the recent probe results for one address.
     *
     * @param health the health of the path for small packets
     * @param lastReplyAt the time of the last reply, or {@link #NEVER} before the first reply
     * @param missed the number of lost probes among the last {@value #WINDOW_SIZE}
     */
    public record ProbeSummary(PathHealth health, long lastReplyAt, int missed) {
        /** The value of {@code lastReplyAt} before the first reply. */
        public static final long NEVER = -1;

        /** The summary for an address that has not been probed yet. */
        public static final ProbeSummary NONE = new ProbeSummary(PathHealth.UNKNOWN, NEVER, 0);
    }

    /**
     * The recent probe results for one address. In {@code missed}, the lowest bit is the latest
     * probe, and a set bit means that the probe was lost.
     */
    private record ProbeWindow(int missed, long lastReplyAt, long updatedAt) {
        private static final int WINDOW_MASK = (1 << WINDOW_SIZE) - 1;

        static final ProbeWindow NONE = new ProbeWindow(0, ProbeSummary.NEVER, 0);

        /**
         * Adds a probe result. A reply on a new path, or on a path that was down, clears the
         * history, because the earlier losses do not reflect the path's current quality.
         */
        ProbeWindow withResult(boolean miss, long now) {
            if (!miss
                    && (consecutiveLosses() >= DOWN_THRESHOLD
                            || lastReplyAt == ProbeSummary.NEVER)) {
                return new ProbeWindow(0, now, now);
            }
            return new ProbeWindow(
                    (missed << 1 | (miss ? 1 : 0)) & WINDOW_MASK, miss ? lastReplyAt : now, now);
        }

        private int consecutiveLosses() {
            return Integer.numberOfTrailingZeros(~missed);
        }

        ProbeSummary summary(long now) {
            int losses = Integer.bitCount(missed);
            return new ProbeSummary(health(losses, now), lastReplyAt, losses);
        }

        private PathHealth health(int losses, long now) {
            if (now - updatedAt > STALE_AFTER_MILLIS) {
                return PathHealth.UNKNOWN;
            }
            if (consecutiveLosses() >= DOWN_THRESHOLD) {
                return PathHealth.DOWN;
            }
            if (lastReplyAt == ProbeSummary.NEVER) {
                return PathHealth.UNKNOWN;
            }
            return losses >= DEGRADED_THRESHOLD ? PathHealth.DEGRADED : PathHealth.HEALTHY;
        }
    }

    public void answered(IpAddress address, long now) {
        windows.merge(
                address,
                ProbeWindow.NONE.withResult(false, now),
                (old, _) -> old.withResult(false, now));
    }

    public void missed(IpAddress address, long now) {
        windows.merge(
                address,
                ProbeWindow.NONE.withResult(true, now),
                (old, _) -> old.withResult(true, now));
    }

    /** Discards the history of all addresses except the given ones. */
    public void retain(Set<IpAddress> addresses) {
        windows.keySet().retainAll(addresses);
    }

    /** Returns the summary of recent probe results for an address. */
    public ProbeSummary of(IpAddress address, long now) {
        var known = windows.get(address);
        return known == null ? ProbeSummary.NONE : known.summary(now);
    }
}
