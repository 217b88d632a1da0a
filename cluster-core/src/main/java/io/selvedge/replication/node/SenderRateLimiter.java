// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.ratelimit.TokenBucket;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.SignedDatagram;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * What each sender of datagrams may cost before any signature is checked, so that only who floods
 * is cut off, and nobody else with it. Owned by one thread.
 *
 * @param <S> who sends
 */
public final class SenderRateLimiter<S> {
    private static final int SENDERS_MAX = 16_384;

    private final long perSecond;
    private final long burst;
    private final LinkedHashMap<S, TokenBucket> senders =
            new LinkedHashMap<>(16, 0.75f, true) {
                private static final long serialVersionUID = 1;

                @Override
                protected boolean removeEldestEntry(Map.Entry<S, TokenBucket> eldest) {
                    return size() > SENDERS_MAX;
                }
            };

    /** In bytes, for each sender. */
    public SenderRateLimiter(long perSecond, long burst) {
        this.perSecond = Math.max(1, perSecond);
        this.burst = burst;
    }

    /** In datagrams, which are taken as if they had no bytes. */
    public static <S> SenderRateLimiter<S> counting(long perSecond, long burst) {
        return new SenderRateLimiter<>(
                perSecond * SignedDatagram.COST_MIN, burst * SignedDatagram.COST_MIN);
    }

    /** A quarter more than what a neighbour that keeps to its own budget sends. */
    public static <S> SenderRateLimiter<S> of(GossipSettings settings) {
        return new SenderRateLimiter<>(
                1_250L * settings.budgetBytes() / settings.tick().toMillis(),
                4L * settings.budgetBytes());
    }

    /** Whether a datagram of so many bytes may be looked at; if so, it counts. */
    public boolean take(S from, int bytes, Instant now) {
        var allowance = senders.computeIfAbsent(from, _ -> new TokenBucket(perSecond, burst, now));
        if (allowance.isEmpty(now)) {
            return false;
        }
        allowance.take(Math.max(SignedDatagram.COST_MIN, bytes));
        return true;
    }

    /** Counts so many datagrams more of one that was taken from; may overdraw. */
    void fine(S from, int datagrams) {
        var allowance = senders.get(from);
        if (allowance != null) {
            allowance.take((long) datagrams * SignedDatagram.COST_MIN);
        }
    }
}
