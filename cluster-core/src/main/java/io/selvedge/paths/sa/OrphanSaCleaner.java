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
 * Sees to associations that are not planned, as those of a plan that was changed. One ends when
 * both ends use what is planned instead: an end that sends by what the other just ended loses its
 * packets. Owned by one thread; times are milliseconds of a clock that never jumps.
 */
public final class OrphanSaCleaner {
    /** Longer than both ends take to hold what one of them begins. */
    public static final long AGREEMENT_MILLIS = 3_000;

    /** Since when one stands beside what is planned. */
    private final Map<Tunnel, Long> besideSince = new HashMap<>();

    private final Set<Tunnel> seen = new HashSet<>();
    private final Set<Tunnel> overtaken = new HashSet<>();

    /**
     * What is looked at.
     *
     * @param wanted by name, the peers with whom the daemon is to keep a tunnel
     * @param succeeded whether what was planned with a peer before is needed no more
     */
    record Look(
            Daemon daemon,
            ObservedPaths observed,
            Map<String, PeerPlan> wanted,
            Predicate<PeerPlan> succeeded,
            long now) {}

    /** Begins a step, in which each daemon is looked at once. */
    void begin() {
        besideSince.keySet().retainAll(seen);
        overtaken.retainAll(seen);
        seen.clear();
    }

    /** Why an association that is not planned has to go now; null while it may still be needed. */
    @Nullable String whyEnd(IkeSa former, String peerName, Look look) {
        var peer = look.wanted().get(peerName);
        if (peer == null) {
            return "no longer planned";
        }
        var connection = Objects.requireNonNull(peer.connection());
        if (!IkeSas.haveSameKeys(former.connection(), connection.name())) {
            return "it rests on a key that counts no more";
        }
        var own = PeerSas.with(peer, look.observed()).own();
        if (own.isEmpty()) {
            return null; // It may be all that the peer holds.
        }
        boolean carries = IkeSas.carries(former);
        if (carries && look.succeeded().test(peer)) {
            return "its successor carries";
        }
        if (!carries && !IkeSas.isConnecting(former)) {
            return "its successor stands";
        }
        boolean hides = own.stream().allMatch(each -> each.newestChild() < former.newestChild());
        if (carries && !hides) {
            return null;
        }
        if (connection.initiator() && !hidden(peer, look.observed()).isEmpty()) {
            return null; // What is planned is begun anew, and then hides this.
        }
        // The peer may hold what connects here, and send by it.
        return look.now() - since(former, look) < AGREEMENT_MILLIS
                ? null
                : "what is planned stood before it, and is hidden by it";
    }

    /**
     * Where this end began one before the peer was to begin, and it came to stand last, the peer
     * takes it for the planned one, and sends by it. New keys for the planned one lead both ends
     * away before the other is ended; once, else null.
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
                "what is planned is hidden by " + former.connection());
    }

    private long since(IkeSa former, Look look) {
        var tunnel = new Tunnel(look.daemon(), former.id());
        seen.add(tunnel);
        return besideSince.computeIfAbsent(tunnel, _ -> look.now());
    }

    /**
     * Those of what is planned that stood before another plan's, which the peer sends by, too: as
     * after an intent that was taken back at once. Nothing goes by them at either end, so they are
     * begun anew, and then it is the other that nobody needs.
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

    /** One for the nodes alone, as a backbone's, leaves the packets of pods to what it hides. */
    private static boolean takesAll(IkeSa former, PeerPlan peer, List<IkeSa> own) {
        return peer.routes().stream()
                .filter(route -> IkeSas.take(own, route.source(), route.to()))
                .allMatch(route -> IkeSas.take(List.of(former), route.source(), route.to()));
    }
}
