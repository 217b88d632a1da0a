// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.nat;

import io.selvedge.paths.IkeProbe;
import io.selvedge.paths.IkeSas;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PathAction;
import io.selvedge.paths.PeerSas;
import io.selvedge.paths.sa.SaReconciler;
import io.selvedge.plan.AlternatePaths;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.Plan;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Brings tunnels through two NATs (N5). The end that waits sends to the other's mapping, which
 * opens its own NAT for the initiator. Between some NATs no hole comes about: then the initiator
 * rests, ever longer, until a mapping changes or the relay is gone. Owned by one thread; times are
 * milliseconds of a clock that never jumps.
 */
public final class HolePuncher {
    /** How long an initiator tries, and the other end sends each second. */
    public static final long TRY_MILLIS = 10_000;

    static final long REST_MIN_MILLIS = 15_000;
    private static final long REST_MAX_MILLIS = 1_800_000;
    private static final int REST_GROWS = 8;

    /** After that the other end just keeps its NAT open. */
    static final long KEEP_MILLIS = 15_000;

    private static final long EAGER_MILLIS = 900;

    private final Map<String, Hole> holes = new HashMap<>();
    private boolean settled = true;

    /**
     * @param since when this try began, or will
     * @param rest the last pause; zero before the first
     * @param due when the end that waits sends next
     */
    private record Hole(AlternatePaths.Punch punch, long since, long rest, long due) {}

    /** Where to send to now. */
    public SortedSet<IkeProbe> step(
            Plan plan,
            ObservedPaths observed,
            boolean relayed,
            long now,
            List<PathAction> actions) {
        var punches = new TreeSet<IkeProbe>();
        var open = new HashSet<String>();
        settled = true;
        for (var peer : plan.peers().values()) {
            var punch = peer.detours().punch();
            var connection = peer.connection();
            if (punch == null || connection == null) {
                continue;
            }
            var known = holes.get(peer.name());
            boolean isNew = known == null || !known.punch().equals(punch);
            var hole = known == null || isNew ? new Hole(punch, now, 0, now) : known;
            boolean stands = !PeerSas.with(peer, observed).own().isEmpty();
            if (connection.initiator()) {
                hole =
                        stands || !relayed
                                ? new Hole(punch, now, 0, now)
                                : tried(peer, hole, observed, now, actions);
            } else if (stands && !isNew) {
                hole = new Hole(punch, now, 0, now);
            } else if (now >= hole.due()) {
                punches.add(new IkeProbe(punch.there().address(), punch.there().port()));
                hole =
                        new Hole(
                                punch,
                                hole.since(),
                                0,
                                now
                                        + (now - hole.since() < TRY_MILLIS
                                                ? EAGER_MILLIS
                                                : KEEP_MILLIS));
            }
            settled &= stands || now < hole.since() || now - hole.since() >= TRY_MILLIS;
            holes.put(peer.name(), hole);
            open.add(peer.name());
        }
        holes.keySet().retainAll(open);
        return punches;
    }

    private static Hole tried(
            PeerPlan peer, Hole hole, ObservedPaths observed, long now, List<PathAction> actions) {
        if (now - hole.since() < TRY_MILLIS) {
            return hole;
        }
        observed.with(peer).stream()
                .filter(IkeSas::isConnecting)
                .forEach(each ->
                        actions.add(
                                SaReconciler.terminate(
                                        peer.daemon(),
                                        each,
                                        "no hole came about; the relay carries")));
        long rest = Math.clamp(REST_GROWS * hole.rest(), REST_MIN_MILLIS, REST_MAX_MILLIS);
        return new Hole(hole.punch(), now + rest, rest, now);
    }

    /** Whether nothing is to be begun with a peer for now. */
    public boolean rests(PeerPlan peer, long now) {
        var hole = holes.get(peer.name());
        return hole != null && now < hole.since();
    }

    public boolean isSettled() {
        return settled;
    }
}
