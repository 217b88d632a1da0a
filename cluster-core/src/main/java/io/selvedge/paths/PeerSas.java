// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;
import io.selvedge.plan.IpResource.PathRoute;
import io.selvedge.plan.PeerPlan;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The associations with one peer, in one daemon, that carry. Of several that fit a packet the
 * newest takes it, so a successor is used by whichever end holds it, also before the other does.
 *
 * @param own those that carry what is planned
 * @param former those by another plan: one of before, or the peer's, which may be behind or ahead
 */
public record PeerSas(List<IkeSa> own, List<IkeSa> former) {
    private static final long NONE = 0;

    public static PeerSas with(PeerPlan peer, ObservedPaths observed) {
        var connection = peer.connection();
        var own = new ArrayList<IkeSa>();
        var former = new ArrayList<IkeSa>();
        for (var association : observed.with(peer)) {
            if (!IkeSas.carries(association)) {
                continue;
            }
            if (connection != null
                    && association.connection().equals(connection.name())
                    && IkeSas.isAccepted(association, connection)) {
                own.add(association);
            } else {
                former.add(association);
            }
        }
        return new PeerSas(List.copyOf(own), List.copyOf(former));
    }

    public boolean stand() {
        return !own.isEmpty() || !former.isEmpty();
    }

    public Stream<IkeSa> all() {
        return Stream.concat(own.stream(), former.stream());
    }

    /**
     * The number of the newest child that is for more than the two ends; zero when there is none.
     */
    public long widest(@Nullable IpAddress address) {
        return all().flatMap(each -> each.wide(address).stream())
                .mapToLong(IkeSa.Child::id)
                .max()
                .orElse(NONE);
    }

    /**
     * Routes as they lead into the daemon that is to carry, which on a connector may be a worker:
     * that of the newest association that takes what is relayed. While none does, what is for the
     * peer's pods goes to the main daemon, which alone can pass it on to another connector.
     */
    public List<PathRoute> into(List<PathRoute> routes, IpAddress peer, @Nullable IpAddress self) {
        var wide = all().filter(each -> !each.wide(self).isEmpty()).reduce(IkeSa::newer);
        var worker =
                wide.or(() -> all().reduce(IkeSa::newer))
                        .map(carrier -> IkeSa.workerOf(carrier.id()))
                        .orElse(null);
        return worker == null
                ? routes
                : routes.stream()
                        .map(route ->
                                (wide.isPresent() || route.to().contains(peer))
                                        ? route.by(worker.device())
                                        : route)
                        .toList();
    }

    /** Those of the connection that is planned, else those that stand in for it. */
    public List<IkeSa> newest() {
        return own.isEmpty() ? former : own;
    }

    /** Whether nothing else takes packets by a route than tunnels by another plan. */
    public boolean takeInPart(PathRoute route) {
        return own.isEmpty() && IkeSas.take(former, route.source(), route.to());
    }

    /** The id of the association that takes packets; zero when there is none. */
    public long taking() {
        return all().max(Comparator.comparingLong(IkeSa::newestChild)).map(IkeSa::id).orElse(NONE);
    }

    /**
     * Whether the planned connection takes packets here, and the peer is known to send through it:
     * what came in came by it, or there is nothing else that it could have come by.
     */
    public boolean succeed() {
        return own.stream().anyMatch(each -> each.id() == taking()) && (former.isEmpty() || hear());
    }

    /** How many packets all of them have seen, by one of their counters. */
    public long packets(ToLongFunction<IkeSa.Child> counter) {
        return all().flatMap(each -> each.children().stream()).mapToLong(counter).sum();
    }

    /** Whether packets came in through the planned connection, so that the peer holds it too. */
    boolean hear() {
        return own.stream().anyMatch(each -> IkeSas.packetsIn(each) > 0);
    }
}
