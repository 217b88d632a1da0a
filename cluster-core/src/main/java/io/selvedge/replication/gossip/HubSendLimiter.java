// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.ratelimit.TokenBucket;
import java.time.Instant;

/** The datagrams of one kind that a node may still send a hub. Owned by one thread. */
public final class HubSendLimiter {
    private final TokenBucket lasting;
    private final TokenBucket peak;

    /** So many a second: in the long run, and while it catches up. */
    public HubSendLimiter(int lasting, int peak) {
        this.lasting = new TokenBucket(lasting, GossipSettings.TO_HUB_AT_ONCE, Instant.EPOCH);
        this.peak = new TokenBucket(peak, GossipSettings.TO_HUB_BURST, Instant.EPOCH);
    }

    public long left(Instant now) {
        return Math.min(lasting.left(now), peak.left(now));
    }

    public void sent() {
        lasting.take(1);
        peak.take(1);
    }

    /** As {@link #sent}, by one that may keep its peak for good. */
    void sentForMany() {
        peak.take(1);
    }
}
