// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.model.IpAddress;
import io.selvedge.ratelimit.BoundedCache;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.RateClass;
import io.selvedge.replication.node.SenderRateLimiter;
import io.selvedge.report.OutboxSettings;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds who sends a hub more datagrams, for some seconds or in the long run, than an honest node of
 * its tier. Thread-safe.
 */
public final class FloodDetector {
    /** Half as many again as an edge allows itself. */
    static final int GOSSIP_PER_SECOND = GossipSettings.TO_HUB_PER_SECOND * 3 / 2;

    static final int REPORTS_PER_SECOND = OutboxSettings.BATCHES_PER_SECOND * 5 / 4;

    static final int AT_ONCE = GossipSettings.TO_HUB_AT_ONCE * 5 / 4;

    static final int PEAK = GossipSettings.HUB_HEARS;

    /** For so long datagrams may be held up on their way, and then come all at once. */
    static final int LATE_SECONDS = 3;

    /** A connector's tunnel carries for many: it is slowed only above what any release has sent. */
    static final int CONNECTOR_PER_SECOND = 160;

    private static final int CONNECTOR_AT_ONCE = 512;
    private static final Duration UNHEARD = Duration.ofSeconds(1);
    private static final int UNHEARD_MAX = 1_024;

    private final Door gossip = new Door(GOSSIP_PER_SECOND);
    private final Door reports = new Door(REPORTS_PER_SECOND);
    private final Set<IpAddress> beyond = new HashSet<>();

    private final Function<IpAddress, @Nullable RateClass> tiers;

    private record Door(
            SenderRateLimiter<IpAddress> lasting,
            SenderRateLimiter<IpAddress> peak,
            SenderRateLimiter<IpAddress> connectors,
            BoundedCache<IpAddress, Instant> unheardUntil) {
        Door(int perSecond) {
            this(
                    SenderRateLimiter.counting(perSecond, AT_ONCE),
                    SenderRateLimiter.counting(
                            PEAK, GossipSettings.TO_HUB_BURST + LATE_SECONDS * PEAK),
                    SenderRateLimiter.counting(CONNECTOR_PER_SECOND, CONNECTOR_AT_ONCE),
                    new BoundedCache<>(UNHEARD_MAX));
        }
    }

    /**
     * @param tiers null for a stranger, and for all while this node is no hub
     */
    FloodDetector(Function<IpAddress, @Nullable RateClass> tiers) {
        this.tiers = tiers;
    }

    /** Whether it is worth reading: nothing is, until its sender has kept its pace for a second. */
    public boolean gossiped(IpAddress from, Instant now) {
        return count(gossip, from, now);
    }

    /** As {@link #gossiped}, and counted apart. */
    public boolean reported(IpAddress from, Instant now) {
        return count(reports, from, now);
    }

    private synchronized boolean count(Door door, IpAddress from, Instant now) {
        var tier = tiers.apply(from);
        if (tier == null || !tier.isPaced()) {
            return true;
        }
        boolean paced = door.peak().take(from, 0, now);
        boolean bearable =
                tier.isHub()
                        ? door.connectors().take(from, 0, now)
                        : door.lasting().take(from, 0, now) && paced;
        if (!bearable) {
            beyond.add(from);
        }
        if (!paced) {
            door.unheardUntil().put(from, now.plus(UNHEARD));
        }
        var until = door.unheardUntil().get(from);
        return until == null || now.isAfter(until);
    }

    /** Those whose tunnels are to be slowed, for what they sent since the last call. */
    public synchronized Set<IpAddress> take() {
        var taken = Set.copyOf(beyond);
        beyond.clear();
        return taken;
    }
}
