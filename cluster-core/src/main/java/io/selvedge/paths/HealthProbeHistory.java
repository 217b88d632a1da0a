// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * What became of the probes that go to peers as pods' packets do, and what follows for the health
 * of the way there. Probes follow each other faster once one was missed, so they are counted, not
 * timed. Owned by one thread; times are milliseconds of a clock that never jumps.
 */
public final class HealthProbeHistory {
    /** Missed in a row: then nothing passes. */
    public static final int MISSED_DEAD = 4;

    /** Missed of the last {@value #REMEMBERED}: then a way is no good. */
    static final int MISSED_DEGRADED = 3;

    static final int REMEMBERED = 10;

    /** Without news for so long, nothing is known: whoever sends the probes does not. */
    static final long SILENT_MILLIS = 50_000;

    private final Map<IpAddress, Trials> trials = new HashMap<>();

    /**
     * What a way showed.
     *
     * @param health of small packets
     * @param provenAt when the last answer came; {@link #NEVER} before the first
     * @param missed of the last {@value #REMEMBERED} probes
     */
    public record Proof(Health health, long provenAt, int missed) {
        /** No answer came yet. */
        public static final long NEVER = -1;

        /** Nothing was tried yet. */
        public static final Proof NONE = new Proof(Health.UNKNOWN, NEVER, 0);
    }

    /** The latest probe is the lowest bit, which is set when it was missed. */
    private record Trials(int missed, long provenAt, long at) {
        private static final int ALL = (1 << REMEMBERED) - 1;

        static final Trials NONE = new Trials(0, Proof.NEVER, 0);

        /**
         * A way that was dead, or not there yet, begins anew: what was lost meanwhile says nothing
         * of it.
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

    /** Forgets all addresses but these. */
    public void retain(Set<IpAddress> addresses) {
        trials.keySet().retainAll(addresses);
    }

    public Proof of(IpAddress address, long now) {
        var known = trials.get(address);
        return known == null ? Proof.NONE : known.proof(now);
    }
}
