// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.sa;

import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSas;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PathAction;
import io.selvedge.paths.PathAction.Initiate;
import io.selvedge.paths.PathAction.Terminate;
import io.selvedge.paths.liveness.StaleSaDetector;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.PeerPlan.Daemon;
import io.selvedge.plan.Plan;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * Maintains exactly one IKE SA for each planned connection. Initiates missing SAs, and deletes duplicate SAs, unplanned SAs and SAs that the peer has lost. Not thread-safe.
 */
public final class SaReconciler {
    /**
     * The initial delay between two attempts to initiate a connection. The delay grows up to {@link #RETRY_MAX_MILLIS}.
     */
    static final long RETRY_MIN_MILLIS = 1_000;

    static final long RETRY_MAX_MILLIS = 30_000;

    /**
     * The maximum retry delay for a tunnel to a connector. It is short because that tunnel is the only path to the cloud.
     */
    static final long RETRY_CONNECTOR_MILLIS = 2_000;

    /**
     * The time for which two IKE SAs of one connection may coexist, as they briefly do in normal operation.
     */
    public static final long DUPLICATE_MILLIS = 10_000;

    /**
     * The initial backoff between unsuccessful attempts to re-establish a tunnel. The backoff grows up to {@link #RENEWAL_MAX_MILLIS}.
     */
    static final long RENEWAL_MIN_MILLIS = 5_000;

    static final long RENEWAL_MAX_MILLIS = 30_000;

    /**
     * The maximum backoff for re-establishing a tunnel that covers only one of two IP families. It is long because the peer may not support the other family.
     */
    static final long OTHER_FAMILY_MAX_MILLIS = 3_600_000;

    /**
     * The number of consecutive failed initiations after which the local configuration is suspected of having drifted.
     */
    static final int DOUBTFUL_ATTEMPTS = 4;

    /**
     * The minimum interval between two reports of suspected drift, across all tunnels.
     */
    static final long DOUBT_MILLIS = 5_000;

    private final StaleSaDetector silent;
    private final OrphanSaCleaner former = new OrphanSaCleaner();
    private final Map<String, RetryState> attempts = new HashMap<>();
    private final Map<String, RetryState> renewals = new HashMap<>();
    private final Map<String, RetryState> completions = new HashMap<>();
    private final Map<String, Long> duplicatesSince = new HashMap<>();

    private boolean doubtful;
    private long doubtedAt = Long.MIN_VALUE / 2;

    public SaReconciler(StaleSaDetector silent) {
        this.silent = silent;
    }

    /**
     * Returns the actions that bring the observed IKE SAs in line with the plan.
     * @param replaced tests whether the SAs of earlier plans with a peer are no longer needed
     * @param backingOff tests whether initiating a tunnel to a peer is currently suspended
     */
    public List<PathAction> step(
            Plan plan,
            ObservedPaths observed,
            Predicate<PeerPlan> succeeded,
            Predicate<PeerPlan> rests,
            long now) {
        doubtful = false;
        var actions = new ArrayList<PathAction>();
        var planned = new HashMap<String, PeerPlan>();
        for (var peer : plan.peers().values()) {
            var connection = peer.connection();
            if (connection != null) {
                planned.put(connection.name(), peer);
            }
        }
        endUnplanned(observed, planned, succeeded, now, actions);
        for (var peer : planned.values()) {
            var connection = Objects.requireNonNull(peer.connection());
            var own = IkeSas.of(connection.name(), observed.with(peer));
            foldDuplicates(peer.daemon(), connection, own, now, actions);
            endDead(peer.daemon(), connection, own, now, actions);
            endBarred(peer, observed, actions);
            if (connection.initiator() && !rests.test(peer)) {
                beginHiddenAnew(peer, observed, actions);
                askForTheRest(peer.daemon(), connection, own, now, actions);
                initiateWhenMissing(peer.daemon(), connection, own, now, actions);
            }
        }
        attempts.keySet().retainAll(planned.keySet());
        renewals.keySet().retainAll(planned.keySet());
        completions.keySet().retainAll(planned.keySet());
        return actions;
    }

    /**
     * Returns whether the last step found repeated initiation failures, which suggests that the IKE daemon has lost its configuration.
     */
    public boolean isDoubtful() {
        return doubtful;
    }

    /**
     * Deletes the IKE SAs of unplanned connections, at the latest when the planned SA has replaced them.
     */
    private void endUnplanned(
            ObservedPaths observed,
            Map<String, PeerPlan> planned,
            Predicate<PeerPlan> succeeded,
            long now,
            List<PathAction> actions) {
        former.begin();
        for (var daemon : Daemon.values()) {
            var wanted = new HashMap<String, PeerPlan>();
            planned.values().stream()
                    .filter(peer -> peer.daemon() == daemon)
                    .forEach(peer -> wanted.put(peer.name(), peer));
            var associations = observed.of(daemon);
            var look = new OrphanSaCleaner.Look(daemon, observed, wanted, succeeded, now);
            for (var association : associations) {
                var name = IkeSas.peerOf(association.connection());
                if (name != null && !planned.containsKey(association.connection())) {
                    var why = former.whyEnd(association, name, look);
                    var action =
                            why == null
                                    ? former.overtake(association, name, look)
                                    : terminate(daemon, association, why);
                    if (action != null) {
                        actions.add(action);
                    }
                }
            }
        }
    }

    private static void endBarred(PeerPlan peer, ObservedPaths observed, List<PathAction> actions) {
        for (var each : observed.with(peer)) {
            if (peer.detours().barred().contains(each.localAddress())) {
                actions.add(terminate(peer.daemon(), each, "its uplink has exhausted its data budget"));
            }
        }
    }

    private static void beginHiddenAnew(
            PeerPlan peer, ObservedPaths observed, List<PathAction> actions) {
        for (var hidden : OrphanSaCleaner.hidden(peer, observed)) {
            actions.add(terminate(peer.daemon(), hidden, "shadowed by an IKE SA from another plan"));
        }
    }

    /**
     * Deletes all but the newest IKE SA of a connection, once inbound packets show that both ends have installed the newest SA.
     */
    private void foldDuplicates(
            Daemon daemon,
            Connection connection,
            List<IkeSa> own,
            long now,
            List<PathAction> actions) {
        var carrying =
                own.stream()
                        .filter(IkeSas::carries)
                        .filter(each -> IkeSas.isAccepted(each, connection))
                        .toList();
        if (carrying.size() < 2) {
            duplicatesSince.remove(connection.name());
            return;
        }
        long since =
                Objects.requireNonNullElse(
                        duplicatesSince.putIfAbsent(connection.name(), now), now);
        long patience = connection.initiator() ? DUPLICATE_MILLIS : 2 * DUPLICATE_MILLIS;
        var newest = carrying.stream().reduce(IkeSa::newer).orElseThrow();
        if (now - since >= patience && IkeSas.packetsIn(newest) > 0) {
            carrying.stream()
                    .filter(each -> each.id() != newest.id())
                    .forEach(
                            old -> actions.add(terminate(daemon, old, "duplicate of a newer IKE SA")));
            duplicatesSince.remove(connection.name());
        }
    }

    /**
     * Deletes IKE SAs that the peer has lost, so that a later step initiates them again.
     */
    private void endDead(
            Daemon daemon,
            Connection connection,
            List<IkeSa> own,
            long now,
            List<PathAction> actions) {
        var name = connection.name();
        if (own.stream().anyMatch(each -> IkeSas.packetsIn(each) > 0)) {
            renewals.remove(name);
        }
        var last = renewals.get(name);
        for (var association : own) {
            if (silent.isDead(daemon, association) && RetryState.isDue(last, now)) {
                // Restarting an SA that is stuck connecting costs no more than waiting, so do not
                // increase the backoff.
                var before = IkeSas.isConnecting(association) ? null : last;
                var next = RetryState.after(before, now, RENEWAL_MIN_MILLIS, RENEWAL_MAX_MILLIS);
                renewals.put(name, next);
                attempts.remove(name);
                actions.add(
                        terminate(daemon, association, "the tunnel is unresponsive, but the peer's IKE daemon responds"));
            }
        }
    }

    /**
     * Periodically re-establishes an IKE SA that covers only part of the planned traffic. The peer may have received the same plan or gained the other IP family in the meantime.
     */
    private void askForTheRest(
            Daemon daemon,
            Connection connection,
            List<IkeSa> own,
            long now,
            List<PathAction> actions) {
        var name = connection.name();
        for (var association : own) {
            if (!IkeSas.carries(association)) {
                continue;
            }
            if (IkeSas.isWhole(association, connection)) {
                completions.remove(name);
                continue;
            }
            boolean oneFamily = IkeSas.isAccepted(association, connection);
            var last = completions.get(name);
            if (RetryState.isDue(last, now)) {
                long max = oneFamily ? OTHER_FAMILY_MAX_MILLIS : RENEWAL_MAX_MILLIS;
                completions.put(name, RetryState.after(last, now, RENEWAL_MIN_MILLIS, max));
                if (last != null) {
                    var why =
                            oneFamily
                                    ? "covers only one IP family"
                                    : "covers only the traffic common to the local plan" + " and the peer's plan";
                    actions.add(terminate(daemon, association, why));
                }
            }
        }
    }

    private void initiateWhenMissing(
            Daemon daemon,
            Connection connection,
            List<IkeSa> own,
            long now,
            List<PathAction> actions) {
        if (own.stream().anyMatch(IkeSas::carries)) {
            attempts.remove(connection.name());
            return;
        }
        boolean connecting = own.stream().anyMatch(IkeSas::isConnecting);
        var attempt = attempts.get(connection.name());
        if (!connecting && RetryState.isDue(attempt, now)) {
            long max = daemon == Daemon.RELAY ? RETRY_CONNECTOR_MILLIS : RETRY_MAX_MILLIS;
            var next = RetryState.soonAfter(attempt, now, RETRY_MIN_MILLIS, max);
            attempts.put(connection.name(), next);
            if (next.tries() % DOUBTFUL_ATTEMPTS == 0 && now - doubtedAt >= DOUBT_MILLIS) {
                doubtful = true;
                doubtedAt = now;
            }
            var cause = "tunnel to %s is planned but not established".formatted(connection.remoteId());
            actions.add(new Initiate(daemon, connection, cause));
        }
    }

    public static Terminate terminate(Daemon daemon, IkeSa association, String why) {
        var cause = "IKE SA of %s: %s".formatted(association.connection(), why);
        return new Terminate(daemon, association.id(), association.connection(), cause);
    }
}
