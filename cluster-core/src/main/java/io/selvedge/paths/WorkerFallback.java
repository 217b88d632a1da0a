// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Subject;
import io.selvedge.plan.PeerPlan;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Finds the connectors whose main IKE daemon answers while this node's worker does not: a firewall
 * is in the way, or the workers were ended while the node was away. Where neither answers, nothing
 * changes. Owned by one thread; times are milliseconds of a clock that never jumps.
 */
final class WorkerFallback {
    /**
     * For so long one has to answer: the workers of a connector that starts are all there by then.
     */
    static final long SPAN_MILLIS = 4_900;

    /** After the first of these, a worker that stays away is knocked at only as each begins. */
    static final long ROUND_MILLIS = 60_000;

    private final Map<Subject, Long> doubted = new HashMap<>();
    private final IkeProbeLog answers = new IkeProbeLog();
    private final SortedSet<IkeProbe> knocks = new TreeSet<>();
    private final Set<Subject> answering = new HashSet<>();

    void answered(IkeProbe knock, long now) {
        if (knocks.contains(knock)) {
            answers.answered(knock, now);
        }
    }

    /** The connectors to reach at their main daemon from now on. */
    Set<Subject> step(
            List<PeerPlan> connectors, ObservedPaths observed, Set<IpAddress> silent, long now) {
        var past = new TreeSet<Subject>();
        var doubtful = new HashSet<Subject>();
        knocks.clear();
        answering.clear();
        for (var peer : connectors) {
            var assigned = peer.detours().assigned();
            var toMain =
                    (assigned == null || isAtItsWorker(peer, observed, silent))
                            ? null
                            : peer.toMain();
            if (assigned == null || toMain == null || toMain.remoteAddresses().isEmpty()) {
                continue;
            }
            doubtful.add(peer.peer());
            long waited = now - doubted.computeIfAbsent(peer.peer(), _ -> now);
            var main =
                    new IkeProbe(
                            toMain.remoteAddresses().getFirst(), toMain.remotePorts().getLast());
            var worker = new IkeProbe(main.address(), assigned.worker().port());
            if (peer.isPastWorker()
                    ? !isBack(worker, waited, now)
                    : (waited >= TcpFallback.DOUBT_MILLIS && isAway(peer, worker, main, now))) {
                past.add(peer.peer());
            }
        }
        doubted.keySet().retainAll(doubtful);
        answers.retain(knocks);
        return past;
    }

    private static boolean isAtItsWorker(
            PeerPlan peer, ObservedPaths observed, Set<IpAddress> silent) {
        return !peer.isPastWorker()
                && peer.detours().overUdp() == null
                && !silent.contains(peer.address())
                && !PeerSas.with(peer, observed).own().isEmpty();
    }

    private boolean isAway(PeerPlan peer, IkeProbe worker, IkeProbe main, long now) {
        knocks.addAll(List.of(worker, main));
        if (answers.isAnswered(worker, now)) {
            return false;
        }
        if (peer.detours().overUdp() == null && answers.isAnswered(main, now)) {
            answering.add(peer.peer());
        }
        return answers.decides(main, SPAN_MILLIS, now);
    }

    private boolean isBack(IkeProbe worker, long waited, long now) {
        if (waited < ROUND_MILLIS
                || waited % ROUND_MILLIS < SPAN_MILLIS
                || answers.isAnswered(worker, now)) {
            knocks.add(worker);
        }
        return answers.decides(worker, SPAN_MILLIS, now);
    }

    SortedSet<IkeProbe> knocks() {
        return knocks;
    }

    /** Those in doubt whose main daemon answers, so that TCP is not needed. */
    Set<Subject> answering() {
        return answering;
    }
}
