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
 * Establishes tunnels between two nodes that are both behind NAT, using UDP hole punching. The responder sends datagrams to the initiator's NAT mapping, which opens the responder's own NAT. Some NAT types make this impossible, so the initiator backs off exponentially until a mapping changes or the relay fails. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class HolePuncher {
    /**
     * The duration of one hole punching attempt, during which the responder sends about one datagram per second.
     */
    public static final long TRY_MILLIS = 10_000;

    static final long REST_MIN_MILLIS = 15_000;
    private static final long REST_MAX_MILLIS = 1_800_000;
    private static final int REST_GROWS = 8;

    /**
     * The interval at which the responder sends datagrams after an attempt, only to keep its NAT mapping open.
     */
    static final long KEEP_MILLIS = 15_000;

    private static final long EAGER_MILLIS = 900;

    private final Map<String, Hole> holes = new HashMap<>();
    private boolean settled = true;

    /**
     * The state of hole punching with one peer.
     * @param since the start time of the current attempt, or of the next attempt during backoff
     * @param backoff the duration of the last backoff; zero before the first backoff
     * @param due the time at which the responder sends its next datagram
     */
    private record Hole(AlternatePaths.Punch punch, long since, long rest, long due) {}

    /**
     * Advances all hole punching attempts and returns the endpoints to which a datagram must be sent now.
     */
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
                                        "UDP hole punching failed; traffic continues to use" + " the relay")));
        long rest = Math.clamp(REST_GROWS * hole.rest(), REST_MIN_MILLIS, REST_MAX_MILLIS);
        return new Hole(hole.punch(), now + rest, rest, now);
    }

    /**
     * Returns whether initiating a tunnel to the peer is suspended by backoff after a failed attempt.
     */
    public boolean rests(PeerPlan peer, long now) {
        var hole = holes.get(peer.name());
        return hole != null && now < hole.since();
    }

    public boolean isSettled() {
        return settled;
    }
}
