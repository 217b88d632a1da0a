// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.model.IpAddress;
import io.selvedge.ratelimit.BoundedCache;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.KeyedLimiter;
import io.selvedge.ratelimit.Rate;
import io.selvedge.replication.gossip.RateClass;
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
    private static final Duration UNHEARD = Duration.ofSeconds(1);
    private static final int UNHEARD_MAX = 1_024;

    private final Door gossip = new Door(FloodLimits.FLOOD_GOSSIP);
    private final Door reports = new Door(FloodLimits.FLOOD_REPORTS);
    private final Set<IpAddress> beyond = new HashSet<>();

    private final Function<IpAddress, @Nullable RateClass> tiers;

    private record Door(
            KeyedLimiter<IpAddress> lasting,
            KeyedLimiter<IpAddress> peak,
            KeyedLimiter<IpAddress> connectors,
            BoundedCache<IpAddress, Instant> unheardUntil) {
        Door(Rate sustained) {
            this(
                    new KeyedLimiter<>(sustained),
                    new KeyedLimiter<>(FloodLimits.FLOOD_PEAK),
                    new KeyedLimiter<>(FloodLimits.FLOOD_CONNECTOR),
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
        boolean paced = door.peak().tryTake(from, 1, now);
        boolean bearable =
                tier.isHub()
                        ? door.connectors().tryTake(from, 1, now)
                        : door.lasting().tryTake(from, 1, now) && paced;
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
