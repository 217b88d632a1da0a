// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Stores the recent results of health probes, which follow the same route as pod traffic, and derives the health of each path. Thresholds are probe counts rather than durations, because the probe rate increases after a loss. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class HealthProbeHistory {
    /**
     * The number of consecutive lost probes after which a path is down.
     */
    public static final int MISSED_DEAD = 4;

    /**
     * The number of lost probes among the last {@value #WINDOW_SIZE} at which a path is degraded.
     */
    static final int MISSED_DEGRADED = 3;

    static final int REMEMBERED = 10;

    /**
     * The time without any probe result after which the health is unknown, because the prober is evidently not running.
     */
    static final long SILENT_MILLIS = 50_000;

    private final Map<IpAddress, Trials> trials = new HashMap<>();

    /**
     * A summary of the recent probe results for one address.
     * @param health the health of the path for small packets
     * @param lastReplyAt the time of the last reply, or {@link #NEVER} before the first reply
     * @param missed the number of lost probes among the last {@value #WINDOW_SIZE}
     */
    public record Proof(Health health, long provenAt, int missed) {
        /**
         * The value of {@code lastReplyAt} before the first reply.
         */
        public static final long NEVER = -1;

        /**
         * The summary for an address that has not been probed yet.
         */
        public static final Proof NONE = new Proof(Health.UNKNOWN, NEVER, 0);
    }

    /**
     * The recent probe results for one address. In {@code missed}, the lowest bit is the latest probe, and a set bit means that the probe was lost.
     */
    private record Trials(int missed, long provenAt, long at) {
        private static final int ALL = (1 << REMEMBERED) - 1;

        static final Trials NONE = new Trials(0, Proof.NEVER, 0);

        /**
         * Adds a probe result. A reply on a new path, or on a path that was down, clears the history, because the earlier losses do not reflect the path's current quality.
         */
        Trials and(boolean miss, long now) {
            if (!miss && (inARow() >= MISSED_DEAD || provenAt == Proof.NEVER)) {
                return new Trials(0, now, now);
            }
            return new Trials((missed << 1 | (miss ? 1 : 0)) & ALL, miss ? provenAt : now, now);
        }

        private int inARow() {
            return Integer.numberOfTrailingZeros(~missed);
        }

        Proof proof(long now) {
            int all = Integer.bitCount(missed);
            return new Proof(health(all, now), provenAt, all);
        }

        private Health health(int all, long now) {
            if (now - at > SILENT_MILLIS) {
                return Health.UNKNOWN;
            }
            if (inARow() >= MISSED_DEAD) {
                return Health.DEAD;
            }
            if (provenAt == Proof.NEVER) {
                return Health.UNKNOWN;
            }
            return all >= MISSED_DEGRADED ? Health.DEGRADED : Health.CARRIES;
        }
    }

    public void answered(IpAddress address, long now) {
        trials.merge(address, Trials.NONE.and(false, now), (old, _) -> old.and(false, now));
    }

    public void missed(IpAddress address, long now) {
        trials.merge(address, Trials.NONE.and(true, now), (old, _) -> old.and(true, now));
    }

    /**
     * Discards the history of all addresses except the given ones.
     */
    public void retain(Set<IpAddress> addresses) {
        trials.keySet().retainAll(addresses);
    }

/**
     * Returns the summary of recent probe results for an address.
     */
    public Proof of(IpAddress address, long now) {
        var known = trials.get(address);
        return known == null ? Proof.NONE : known.proof(now);
    }
}
