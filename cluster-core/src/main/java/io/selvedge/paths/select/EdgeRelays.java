// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PathAction;
import io.selvedge.paths.PeerSas;
import io.selvedge.paths.liveness.ProbeLog;
import io.selvedge.paths.sa.RetryState;
import io.selvedge.paths.sa.SaReconciler;
import io.selvedge.paths.sa.TransitSaManager;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.Plan;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The edges that relay for a node while no connector answers (N5). Their tunnels lie in one daemon
 * with the direct ones, which select more closely: so a direct tunnel that is silent has to end
 * before a relay gets its packets. Owned by one thread; times are milliseconds of a clock that
 * never jumps.
 */
final class EdgeRelays {
    /** Until then the other end may not have the routes for its answers. */
    static final Duration YOUNG = Duration.ofSeconds(4);

    /**
     * Before it is begun anew: where IKE passes and ESP does not, each new one takes the packets
     * again.
     */
    static final long REST_MIN_MILLIS = 5_000;

    private static final long REST_MAX_MILLIS = 120_000;

    private final Map<IpAddress, RetryState> rests = new HashMap<>();
    private final TransitSaManager transits = new TransitSaManager();
    private final ProbeLog probes;
    private List<PeerPlan> willing = List.of();

    EdgeRelays(ProbeLog probes) {
        this.probes = probes;
    }

    /** Sees to those that are willing, among the peers whose direct paths carry. */
    void step(
            Plan plan,
            ObservedPaths observed,
            Set<String> carrying,
            long now,
            List<PathAction> actions) {
        willing =
                plan.peers().values().stream()
                        .filter(peer -> peer.detours().relays() && carrying.contains(peer.name()))
                        .toList();
        transits.look(willing, plan, observed, now);
        transits.widen(willing, observed, _ -> true, now, actions);
        transits.choose(willing, now, actions);
        rests.keySet().removeIf(peer -> transits.carrier() == null || probes.answers(peer, now));
    }

    /**
     * Ends what is in their way, and gives the one that relays; null where none would.
     *
     * @param asked the peers that this end goes on probing; the others say nothing by their silence
     */
    @Nullable PeerPlan takeOver(
            Plan plan,
            ObservedPaths observed,
            Set<IpAddress> asked,
            long now,
            List<PathAction> actions) {
        for (var peer : plan.peers().values()) {
            var tunnels = PeerSas.with(peer, observed);
            if (!peer.detours().byEdge().isEmpty()
                    && tunnels.stand()
                    && tunnels.all().allMatch(each -> each.age().compareTo(YOUNG) >= 0)
                    && asked.contains(peer.address())
                    && probes.isAskedInVain(peer.address())
                    && isSilent(peer, now)) {
                rests.compute(
                        peer.address(),
                        (_, last) -> RetryState.after(last, now, REST_MIN_MILLIS, REST_MAX_MILLIS));
                tunnels.all()
                        .map(each ->
                                SaReconciler.terminate(
                                        peer.daemon(),
                                        each,
                                        "silent, while an edge that relays answers"))
                        .forEach(actions::add);
            }
        }
        return transits.carrier();
    }

    private boolean isSilent(PeerPlan peer, long now) {
        return willing.stream()
                .filter(transits::stands)
                .anyMatch(relay -> probes.isSilent(peer.address(), relay.address(), now));
    }

    /** Whether nothing is to be begun with a peer for now, while an edge relays. */
    boolean rests(PeerPlan peer, long now) {
        return !RetryState.isDue(rests.get(peer.address()), now);
    }

    boolean isSettled() {
        return transits.isSettled();
    }
}
