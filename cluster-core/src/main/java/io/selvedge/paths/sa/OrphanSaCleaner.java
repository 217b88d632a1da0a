// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.sa;

import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSas;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PathAction;
import io.selvedge.paths.PeerSas;
import io.selvedge.paths.liveness.StaleSaDetector.Tunnel;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.PeerPlan.Daemon;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides when to delete IKE SAs that are not in the current plan, such as SAs left over from an earlier plan. An SA that has a replacement is deleted only when both ends use the replacement, because packets sent through an SA that the peer has deleted are lost. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class OrphanSaCleaner {
    /**
     * The grace period before an unplanned SA is deleted. It is longer than both ends need to install a newly initiated SA.
     */
    public static final long AGREEMENT_MILLIS = 3_000;

    /**
     * The time since which each unplanned SA has coexisted with the planned SA.
     */
    private final Map<Tunnel, Long> besideSince = new HashMap<>();

    private final Set<Tunnel> seen = new HashSet<>();
    private final Set<Tunnel> overtaken = new HashSet<>();

    /**
     * The inputs for checking the IKE SAs of one daemon.
     * @param plannedPeers the peers to which the daemon should have a tunnel, by name
     * @param replaced tests whether the SAs of earlier plans with a peer are no longer needed
     */
    record Look(
            Daemon daemon,
            ObservedPaths observed,
            Map<String, PeerPlan> wanted,
            Predicate<PeerPlan> succeeded,
            long now) {}

    /**
     * Starts a reconciliation step, in which each daemon is checked once.
     */
    void begin() {
        besideSince.keySet().retainAll(seen);
        overtaken.retainAll(seen);
        seen.clear();
    }

    /**
     * Returns the reason to delete an unplanned IKE SA now, or null if the SA may still be needed.
     */
    @Nullable String whyEnd(IkeSa former, String peerName, Look look) {
        var peer = look.wanted().get(peerName);
        if (peer == null) {
            return "no longer planned";
        }
        var connection = Objects.requireNonNull(peer.connection());
        if (!IkeSas.haveSameKeys(former.connection(), connection.name())) {
            return "authenticated with a key that is no longer accepted";
        }
        var own = PeerSas.with(peer, look.observed()).own();
        if (own.isEmpty()) {
            return null; // This may be the only SA that the peer has.
        }
        boolean carries = IkeSas.carries(former);
        if (carries && look.succeeded().test(peer)) {
            return "replaced by a new IKE SA that is in use";
        }
        if (!carries && !IkeSas.isConnecting(former)) {
            return "replaced by a new IKE SA that is established";
        }
        boolean hides = own.stream().allMatch(each -> each.newestChild() < former.newestChild());
        if (carries && !hides) {
            return null;
        }
        if (connection.initiator() && !hidden(peer, look.observed()).isEmpty()) {
            return null; // The planned SA will be initiated again and then take precedence over
                         // this SA.
        }
        // The peer may already send through an SA that is still connecting at this end.
        return look.now() - since(former, look) < AGREEMENT_MILLIS
                ? null
                : "not planned, and shadows the older planned IKE SA";
    }

    /**
     * Returns an action that rekeys the planned CHILD_SA if an unplanned SA shadows it, or null if no rekey is needed.
     * <p>This happens when this node initiated an SA before the plan made the peer the initiator, and that SA was established last. The peer then mistakes it for the planned SA and sends through it. Rekeying moves both ends to the planned SA before the unplanned SA is deleted. The action is returned once per SA.
     */
    @Nullable PathAction overtake(IkeSa former, String peerName, Look look) {
        var peer = look.wanted().get(peerName);
        if (peer == null || !former.initiator()) {
            return null;
        }
        var connection = Objects.requireNonNull(peer.connection());
        var hidden = hidden(peer, look.observed());
        var tunnel = new Tunnel(look.daemon(), former.id());
        if (connection.initiator()
                || hidden.isEmpty()
                || !IkeSas.carries(former)
                || !IkeSas.isAccepted(former, connection)
                || !seen.contains(tunnel)
                || !overtaken.add(tunnel)) {
            return null;
        }
        besideSince.put(tunnel, look.now());
        return new PathAction.Prefer(
                look.daemon(),
                hidden.getLast().newestChild(),
                connection.name(),
                "the planned IKE SA is shadowed by " + former.connection());
    }

    private long since(IkeSa former, Look look) {
        var tunnel = new Tunnel(look.daemon(), former.id());
        seen.add(tunnel);
        return besideSince.computeIfAbsent(tunnel, _ -> look.now());
    }

    /**
     * Returns the planned IKE SAs that are shadowed at both ends by a newer SA from another plan, as happens when a change is reverted immediately. Neither end uses the shadowed SAs, so they must be initiated again, after which the unplanned SA can be deleted.
     */
    static List<IkeSa> hidden(PeerPlan peer, ObservedPaths observed) {
        var connection = Objects.requireNonNull(peer.connection());
        var tunnels = PeerSas.with(peer, observed);
        boolean areHidden =
                tunnels.former().stream()
                        .filter(former -> former.id() == tunnels.taking())
                        .filter(former -> !former.connection().equals(connection.name()))
                        .filter(former -> takesAll(former, peer, tunnels.own()))
                        .filter(former ->
                                IkeSas.haveSameKeys(former.connection(), connection.name()))
                        .anyMatch(former -> former.initiator() || IkeSas.packetsIn(former) > 0);
        return areHidden ? tunnels.own() : List.of();
    }

    /**
     * Returns whether an unplanned SA covers all routes that the planned SAs cover. A node-to-node SA, such as a backbone tunnel, does not cover pod traffic, which still uses the planned SAs.
     */
    private static boolean takesAll(IkeSa former, PeerPlan peer, List<IkeSa> own) {
        return peer.routes().stream()
                .filter(route -> IkeSas.take(own, route.source(), route.to()))
                .allMatch(route -> IkeSas.take(List.of(former), route.source(), route.to()));
    }
}
