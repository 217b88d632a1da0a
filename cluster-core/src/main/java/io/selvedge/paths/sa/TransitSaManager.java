// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.sa;

import io.selvedge.paths.IkeSas;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PathAction;
import io.selvedge.paths.PeerSas;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.Plan;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the second children of the tunnels to those who relay for a node, and has the best of them
 * carry. All select the same, so the newest takes the packets, and when its association ends the
 * one before it does, at once. Owned by one thread; times are milliseconds of a clock that never
 * jumps.
 */
public final class TransitSaManager {
    /** A new child is not sent by for so long: the other nodes have theirs by then. */
    static final long SETTLE_MILLIS = 3_000;

    /** While keys are replaced, a look may show no child at all. */
    private static final long FLICKER_MILLIS = 1_000;

    /** One exchange at a time, for children are numbered as they are begun, not as they stand. */
    private static final long EXCHANGE_MILLIS = 1_000;

    private static final long RETRY_MIN_MILLIS = 2_000;
    private static final long RETRY_MAX_MILLIS = 1_800_000;

    /** Nothing else may lead to the cloud. */
    private static final long RETRY_CONNECTOR_MILLIS = 4_000;

    /**
     * After so many in vain the association goes: its other end keeps the plan that it began with.
     */
    private static final int TRIES = 2;

    private final Map<String, Standing> standing = new HashMap<>();
    private final Map<String, RetryState> attempts = new HashMap<>();
    private @Nullable PeerPlan carrier;
    private long newest;
    private long busyUntil = Long.MIN_VALUE;
    private boolean settled = true;

    private record Standing(long since, long seenAt, long child) {}

    /** Notes which of them have such a child. */
    public void look(List<PeerPlan> peers, Plan plan, ObservedPaths observed, long now) {
        long highest = 0;
        for (var peer : peers) {
            long child = PeerSas.with(peer, observed).widest(plan.ownAddress());
            var known = standing.get(peer.name());
            highest = Math.max(highest, child);
            if (child != 0) {
                standing.put(
                        peer.name(), new Standing(known == null ? now : known.since(), now, child));
            } else if (known != null
                    && (now - known.seenAt() >= FLICKER_MILLIS || observed.with(peer).isEmpty())) {
                standing.remove(peer.name());
            }
        }
        var names = peers.stream().map(PeerPlan::name).toList();
        standing.keySet().retainAll(names);
        attempts.keySet()
                .retainAll(
                        peers.stream()
                                .map(peer -> Objects.requireNonNull(peer.connection()).name())
                                .toList());
        if (highest != newest) {
            newest = highest;
            busyUntil = Long.MIN_VALUE;
        }
        settled = true;
    }

    /** Its association is being ended. */
    public void drop(PeerPlan peer) {
        standing.remove(peer.name());
    }

    public boolean stands(PeerPlan peer) {
        return standing.containsKey(peer.name());
    }

    /** By whom packets are meant to go, as of the last {@link #choose}; null for nobody. */
    public @Nullable PeerPlan carrier() {
        return carrier;
    }

    /** Whether nothing waits for time to pass. */
    public boolean isSettled() {
        return settled;
    }

    /** Asks for a child that is missing, of the first who is {@code fit} for it. */
    public void widen(
            List<PeerPlan> peers,
            ObservedPaths observed,
            Predicate<PeerPlan> fit,
            long now,
            List<PathAction> actions) {
        for (var peer : peers) {
            var connection = Objects.requireNonNull(peer.connection());
            var own = PeerSas.with(peer, observed).own();
            if (own.stream().anyMatch(each -> IkeSas.hasTransit(each, connection))) {
                attempts.remove(connection.name());
            } else if (!own.isEmpty()) {
                var last = attempts.get(connection.name());
                settled &= last != null && last.tries() > TRIES;
                if (now >= busyUntil && RetryState.isDue(last, now) && fit.test(peer)) {
                    var next =
                            RetryState.after(
                                    last,
                                    now,
                                    RETRY_MIN_MILLIS,
                                    peer.daemon() == PeerPlan.Daemon.RELAY
                                            ? RETRY_CONNECTOR_MILLIS
                                            : RETRY_MAX_MILLIS);
                    attempts.put(connection.name(), next);
                    busyUntil = now + EXCHANGE_MILLIS;
                    actions.add(
                            next.tries() % (TRIES + 1) == 0
                                    ? SaReconciler.terminate(
                                            peer.daemon(),
                                            own.getLast(),
                                            "it does not relay what is planned")
                                    : new PathAction.Widen(
                                            peer.daemon(),
                                            connection,
                                            peer.name()
                                                    + " is to relay, and has no child for that"));
                }
            }
        }
    }

    /** Has the first of them carry whose child has settled. */
    public void choose(List<PeerPlan> peers, long now, List<PathAction> actions) {
        var before = carrier == null ? null : carrier.name();
        var able = peers.stream().filter(this::stands).toList();
        Predicate<PeerPlan> ready =
                peer -> peer.name().equals(before) || now - of(peer).since() >= SETTLE_MILLIS;
        var chosen =
                able.stream()
                        .filter(ready)
                        .findFirst()
                        .or(() ->
                                able.stream()
                                        .max(Comparator.comparingLong(peer -> of(peer).child())))
                        .orElse(null);
        carrier = chosen;
        if (chosen == null) {
            return;
        }
        boolean takes =
                standing.values().stream().allMatch(other -> other.child() <= of(chosen).child());
        settled &= takes && chosen.equals(able.getFirst());
        if (!takes && now >= busyUntil && of(chosen).seenAt() == now) {
            busyUntil = now + EXCHANGE_MILLIS;
            actions.add(
                    new PathAction.Prefer(
                            chosen.daemon(),
                            of(chosen).child(),
                            Objects.requireNonNull(chosen.connection()).name(),
                            chosen.name() + " is the best that relays"));
        }
    }

    private Standing of(PeerPlan peer) {
        return Objects.requireNonNull(standing.get(peer.name()));
    }
}
