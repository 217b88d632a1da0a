// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.liveness;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PeerSas;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.PeerPlan.Daemon;
import io.selvedge.plan.Plan;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Which direct tunnels this end probes while all is well, for a metered link pays for each probe:
 * those that are not proven yet, and those that it initiated. The other end hears these probes come
 * in, and asks for itself only when none does, or when nothing comes back for what it sends. Owned
 * by one thread; times are milliseconds of a clock that never jumps.
 */
public final class ProbeSchedule {
    /** Longer than the other end pauses between two probes. */
    static final long STILL_MILLIS = 3_500;

    /** Packets that go out while none comes in: more than open a conversation. */
    static final int UNANSWERED = 3;

    /** How long this end asks then. */
    static final long ASKS_MILLIS = 300_000;

    /** When the end that asks anyway may be alarmed again by packets that need no answer. */
    static final long AGAIN_MILLIS = 30_000;

    private final Map<String, Flow> flows = new HashMap<>();
    private final Map<String, Long> doubted = new HashMap<>();
    private final SortedSet<IpAddress> unanswered = new TreeSet<>();

    /** The packets of a peer's tunnels, as of when the last came in. */
    private record Flow(long in, long out, long since) {}

    /** The fabric addresses of the peers to ask from now on. */
    public SortedSet<IpAddress> step(
            Plan plan, ObservedPaths observed, Set<String> carrying, long now) {
        var asked = new TreeSet<IpAddress>();
        unanswered.clear();
        var standing = new HashSet<String>();
        for (var peer : plan.peers().values()) {
            var tunnels = PeerSas.with(peer, observed);
            if (peer.daemon() == Daemon.DIRECT && tunnels.stand()) {
                standing.add(peer.name());
                watch(peer, tunnels, now);
                if (!carrying.contains(peer.name())
                        || initiates(peer)
                        || now - doubted.getOrDefault(peer.name(), now - ASKS_MILLIS)
                                < ASKS_MILLIS) {
                    asked.add(peer.address());
                }
            }
        }
        flows.keySet().retainAll(standing);
        doubted.keySet().retainAll(standing);
        return Collections.unmodifiableSortedSet(asked);
    }

    private static boolean initiates(PeerPlan peer) {
        var connection = peer.connection();
        return connection != null && connection.initiator();
    }

    /** Those to whom packets go while none comes back, as of the last step. */
    public SortedSet<IpAddress> unanswered() {
        return unanswered;
    }

    private void watch(PeerPlan with, PeerSas tunnels, long now) {
        var peer = with.name();
        long in = tunnels.packets(IkeSa.Child::packetsIn);
        long out = tunnels.packets(IkeSa.Child::packetsOut);
        var flow = flows.get(peer);
        if (flow == null || flow.in() != in || out < flow.out()) {
            flows.put(peer, new Flow(in, out, now));
        } else if (now - flow.since() >= STILL_MILLIS || out - flow.out() >= UNANSWERED) {
            if (doubted.putIfAbsent(peer, now) == null) {
                unanswered.add(with.address());
            }
        }
        doubted.computeIfPresent(
                peer,
                (_, at) -> now - at < (initiates(with) ? AGAIN_MILLIS : ASKS_MILLIS) ? at : null);
    }
}
