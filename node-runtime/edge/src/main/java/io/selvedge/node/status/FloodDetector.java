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
 * Detects nodes that send more datagrams to a connector or cloud node than a well-behaved node of their {@link RateClass} would, either in a burst or over a long period. Thread-safe.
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
     * Creates a detector that classifies senders with the given function.
     * @param tiers returns a sender's rate class; returns null for unknown senders, and for all senders if this node is not a connector and does not run the authority
     */
    FloodDetector(Function<IpAddress, @Nullable RateClass> tiers) {
        this.tiers = tiers;
    }

    /**
     * Counts a gossip datagram and returns whether it should be processed. After a sender exceeds the peak rate, its datagrams are rejected until it has stayed within that rate for one second.
     */
    public boolean gossiped(IpAddress from, Instant now) {
        return count(gossip, from, now);
    }

    /**
     * Counts a report datagram and returns whether it should be processed. Works like {@link #gossiped}, with separate counters.
     */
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

    /**
     * Returns the senders that have exceeded their limit since the last call, whose tunnels should be throttled.
     */
    public synchronized Set<IpAddress> take() {
        var taken = Set.copyOf(beyond);
        beyond.clear();
        return taken;
    }
}
