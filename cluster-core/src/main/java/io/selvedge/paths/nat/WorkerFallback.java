// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.nat;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Subject;
import io.selvedge.paths.IkeProbe;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PeerSas;
import io.selvedge.plan.PeerPlan;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds the connectors whose main IKE daemon answers while this node's worker does not: a firewall
 * is in the way, or the workers were ended while the node was away. Where neither answers, nothing
 * changes. Owned by one thread; times are milliseconds of a clock that never jumps.
 */
public final class WorkerFallback extends FallbackDetector {
    /**
     * For so long one has to answer: the workers of a connector that starts are all there by then.
     */
    static final long SPAN_MILLIS = 4_900;

    /** After the first of these, a worker that stays away is knocked at only as each begins. */
    static final long ROUND_MILLIS = 60_000;

    private final Set<Subject> answering = new HashSet<>();

    @Override
    void startStep() {
        answering.clear();
    }

    @Override
    boolean needsFallback(
            PeerPlan peer, ObservedPaths observed, Set<IpAddress> unresponsive, long now) {
        var assigned = peer.detours().assigned();
        if (assigned == null || isAtItsWorker(peer, observed, unresponsive)) {
            return false;
        }
        var toMain = peer.toMain();
        if (toMain == null || toMain.remoteAddresses().isEmpty()) {
            return false;
        }
        long waited = markSuspect(peer, now);
        var main =
                new IkeProbe(toMain.remoteAddresses().getFirst(), toMain.remotePorts().getLast());
        var worker = new IkeProbe(main.address(), assigned.worker().port());
        return peer.isPastWorker()
                ? !isBack(worker, waited, now)
                : (waited >= PROBE_DELAY_MILLIS && isAway(peer, worker, main, now));
    }

    private static boolean isAtItsWorker(
            PeerPlan peer, ObservedPaths observed, Set<IpAddress> silent) {
        return !peer.isPastWorker()
                && peer.detours().overUdp() == null
                && !silent.contains(peer.address())
                && !PeerSas.with(peer, observed).own().isEmpty();
    }

    private boolean isAway(PeerPlan peer, IkeProbe worker, IkeProbe main, long now) {
        targets.addAll(List.of(worker, main));
        if (isResponsive(worker, now)) {
            return false;
        }
        if (peer.detours().overUdp() == null && isResponsive(main, now)) {
            answering.add(peer.peer());
        }
        return isConfirmed(main, SPAN_MILLIS, now);
    }

    private boolean isBack(IkeProbe worker, long waited, long now) {
        if (waited < ROUND_MILLIS
                || waited % ROUND_MILLIS < SPAN_MILLIS
                || isResponsive(worker, now)) {
            targets.add(worker);
        }
        return isConfirmed(worker, SPAN_MILLIS, now);
    }

    /** Those in doubt whose main daemon answers, so that TCP is not needed. */
    public Set<Subject> answering() {
        return answering;
    }
}
