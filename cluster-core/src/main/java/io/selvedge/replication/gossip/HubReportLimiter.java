// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Subject;
import io.selvedge.ratelimit.TokenBucket;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;

/**
 * What a gateway takes of each other hub's reports. One that speaks for thousands cannot keep an
 * edge's pace, but has only as much to say as happens: so it has an edge's allowance, a reserve by
 * the size of the fabric, and earns with all news that are not its own. Owned by one thread.
 *
 * <p>Not for gossip: who hears only the first datagrams of each comparison never gets its records.
 */
public final class HubReportLimiter {
    private final Map<Subject, TokenBucket> hubs = new HashMap<>();
    private final int perSecond;
    private final int atOnce;

    /** Both as an edge has them. */
    public HubReportLimiter(int perSecond, int atOnce) {
        this.perSecond = perSecond;
        this.atOnce = atOnce;
    }

    /** Always the same for a hub, with the reserve that was named last. */
    public TokenBucket of(Subject hub, long reserve) {
        var allowance =
                hubs.computeIfAbsent(hub, _ -> new TokenBucket(perSecond, atOnce, Instant.EPOCH));
        allowance.resize(atOnce + reserve);
        return allowance;
    }

    /** Takes one, if one is left. */
    public boolean take(Subject hub, long reserve, Instant now) {
        var allowance = of(hub, reserve);
        if (allowance.isEmpty(now)) {
            return false;
        }
        allowance.take(1);
        return true;
    }

    /** Notes news of others: each earns so much, up to its reserve. */
    public void news(int earned) {
        hubs.values().forEach(allowance -> allowance.take(-earned));
    }
}
