// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.ratelimit;

import java.time.Instant;

/** An allowance that grows with time up to a burst. May be overdrawn by what is taken last. */
public final class TokenBucket {
    private static final long MILLIS = 1_000;

    private final long perSecond;
    private long burst;
    private long milliTokens;
    private long filled;

    public TokenBucket(long perSecond, long burst, Instant now) {
        this.perSecond = perSecond;
        this.burst = burst;
        this.milliTokens = burst * MILLIS;
        this.filled = now.toEpochMilli();
    }

    /** A clock that jumps back gives nothing, and one that jumps ahead no more than a burst. */
    public boolean isEmpty(Instant now) {
        long elapsed = Math.max(0, now.toEpochMilli() - filled);
        long full = burst * MILLIS;
        long grown =
                elapsed > (full - milliTokens) / perSecond
                        ? full
                        : milliTokens + elapsed * perSecond;
        milliTokens = Math.min(full, grown);
        filled = now.toEpochMilli();
        return milliTokens <= 0;
    }

    /** How many times one may be taken before it is empty. */
    public long left(Instant now) {
        return isEmpty(now) ? 0 : Math.ceilDiv(milliTokens, MILLIS);
    }

    /** Has another burst from now on; by as much as that is larger, more may be taken at once. */
    public void resize(long next) {
        milliTokens += Math.max(0, next - burst) * MILLIS;
        burst = next;
    }

    public void take(long tokens) {
        milliTokens -= tokens * MILLIS;
    }
}
