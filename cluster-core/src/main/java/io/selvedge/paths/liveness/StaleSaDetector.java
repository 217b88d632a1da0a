// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.liveness;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeProbe;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSas;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.PeerPlan.Daemon;
import io.selvedge.plan.Plan;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Tells a tunnel whose other end is gone from one whose way is cut. Both are silent; but when the
 * peer's daemon answers knocks while the tunnel stays silent, that daemon has lost the association,
 * and waiting for dead peer detection wins nothing. The same goes for an association that does not
 * come to stand. Where nothing answers, all is left as it is. Owned by one thread; times are
 * milliseconds of a clock that never jumps.
 */
public final class StaleSaDetector {
    /** Packets that went out since the last came in. */
    static final int UNANSWERED = 2;

    static final long SILENT_MILLIS = 2_000;

    /** Packets that went out, and answers to knocks, since the first knock was answered. */
    static final int UNANSWERED_BESIDE_KNOCKS = 4;

    static final int KNOCKS = 3;

    /** The same for what connects: the daemon's own next attempt comes within two seconds. */
    static final int KNOCKS_WHILE_CONNECTING = 8;

    /**
     * A connector with workers answers by another daemon until it has looked, a crowded one so
     * late.
     */
    public static final Duration UNROUTED = Duration.ofSeconds(12);

    private final Map<Tunnel, Watch> watches = new HashMap<>();
    private final Map<IkeProbe, Long> answers = new HashMap<>();
    private final SortedSet<IkeProbe> knocks = new TreeSet<>();
    private final SortedSet<IpAddress> silent = new TreeSet<>();
    private final Set<Tunnel> dead = new HashSet<>();

    /** An association of ours, among both daemons'. */
    public record Tunnel(Daemon daemon, long id) {}

    /**
     * What a tunnel showed when a packet last came in.
     *
     * @param answered how often knocks had been answered when they first were after that
     * @param outThen what had gone out by then
     */
    private record Watch(long in, long out, long since, long answered, long outThen) {
        private static final long NEVER = -1;
    }

    /** A knock was answered. */
    public void answered(IkeProbe knock) {
        answers.merge(knock, 1L, Long::sum);
    }

    /** Looks at all associations that this end initiates. */
    public void step(Plan plan, ObservedPaths observed, long now) {
        var seen = new HashSet<Tunnel>();
        knocks.clear();
        silent.clear();
        dead.clear();
        for (var peer : plan.peers().values()) {
            var connection = peer.connection();
            if (connection != null && connection.initiator()) {
                for (var own : IkeSas.of(connection.name(), observed.with(peer))) {
                    if (IkeSas.carries(own) || IkeSas.isConnecting(own)) {
                        var tunnel = new Tunnel(peer.daemon(), own.id());
                        seen.add(tunnel);
                        look(peer, tunnel, own, now);
                    }
                }
            }
        }
        watches.keySet().retainAll(seen);
        answers.keySet().retainAll(knocks);
    }

    private void look(PeerPlan peer, Tunnel tunnel, IkeSa own, long now) {
        long in = IkeSas.packetsIn(own);
        long out = own.packetsOut();
        var watch = watches.get(tunnel);
        if (watch == null || watch.in() != in || out < watch.out()) {
            watches.put(tunnel, new Watch(in, out, now, Watch.NEVER, 0));
            return;
        }
        boolean connecting = IkeSas.isConnecting(own);
        boolean asked = connecting || out - watch.out() >= UNANSWERED;
        if (!asked || now - watch.since() < SILENT_MILLIS) {
            return;
        }
        var knock = IkeProbe.at(own);
        if (!connecting) {
            silent.add(peer.address());
        }
        if (peer.detours().punch() != null) {
            return; // A NAT lets no knock in.
        }
        knocks.add(knock);
        long answered = answers.getOrDefault(knock, 0L);
        if (watch.answered() == Watch.NEVER) {
            if (answered > 0) {
                watches.put(tunnel, new Watch(in, watch.out(), watch.since(), answered, out));
            }
        } else if (answered - watch.answered() + 1
                        >= (connecting ? KNOCKS_WHILE_CONNECTING : KNOCKS)
                && (connecting || out - watch.outThen() >= UNANSWERED_BESIDE_KNOCKS)
                && !awaitsItsRoute(peer, own)) {
            dead.add(tunnel);
        }
    }

    private static boolean awaitsItsRoute(PeerPlan peer, IkeSa own) {
        return peer.detours().assigned() != null
                && IkeSas.carries(own)
                && IkeSas.packetsIn(own) == 0
                && own.age().compareTo(UNROUTED) < 0;
    }

    /** Where to knock now. */
    public SortedSet<IkeProbe> knocks() {
        return new TreeSet<>(knocks);
    }

    /** The fabric addresses of peers to which packets go, and from which none comes. */
    public SortedSet<IpAddress> peers() {
        return new TreeSet<>(silent);
    }

    /** Whether the other end is there and knows nothing of the association. */
    public boolean isDead(Daemon daemon, IkeSa association) {
        return dead.contains(new Tunnel(daemon, association.id()));
    }
}
