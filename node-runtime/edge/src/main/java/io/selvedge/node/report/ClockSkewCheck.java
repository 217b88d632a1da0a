// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import io.selvedge.model.Hlc;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tells when this machine's clock is far from the time that the cloud told, or, before it told any,
 * behind what the node's disk remembers. Owned by one thread.
 */
final class ClockSkewCheck {
    /** A few minutes that nobody kept harm nobody. */
    static final Duration APART = Duration.ofMinutes(5);

    /** Of the fabric's time, ahead of the clock that never jumps. */
    private long ahead;

    private boolean isTold;
    private Duration said = Duration.ZERO;
    private @Nullable String fault;

    /**
     * @param last known to be over
     * @param millis now, by the clock that never jumps, as below
     */
    ClockSkewCheck(Hlc last, long millis) {
        this.ahead = last.millis() - millis;
    }

    void told(Hlc now, long millis) {
        ahead = now.millis() - millis;
        isTold = true;
    }

    /** What is wrong with this machine's clock, in the same words until it is set again. */
    @Nullable String fault(Instant clock, long millis) {
        var time = Instant.ofEpochMilli(ahead + millis);
        var off = Duration.between(time, clock);
        if (off.abs().compareTo(APART) <= 0 || (!isTold && off.isPositive())) {
            fault = null;
        } else if (fault == null || off.minus(said).abs().compareTo(APART) > 0) {
            said = off;
            fault =
                    "this machine's clock said %s when the fabric's time was %s, as far as this node knows: set the clock if it is wrong; no tunnel goes by it, but the times of what happened do"
                            .formatted(
                                    clock.truncatedTo(ChronoUnit.SECONDS),
                                    time.truncatedTo(ChronoUnit.SECONDS));
        }
        return fault;
    }
}
