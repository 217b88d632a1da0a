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
 * Detects IKE SAs that the peer has lost, without waiting for dead peer detection. If a tunnel is unresponsive while the peer's IKE daemon replies to IKE probes, the daemon no longer has the SA. The same test applies to an SA that is stuck connecting. If the daemon does not reply either, the network is assumed to be down and the SA is left alone. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class StaleSaDetector {
    /**
     * The number of packets sent since the last inbound packet that is required to consider a tunnel unresponsive.
     */
    static final int UNANSWERED = 2;

    static final long SILENT_MILLIS = 2_000;

    /**
     * The number of unanswered packets that must be sent after the first IKE probe reply before an SA is considered stale. {@link #REQUIRED_REPLIES} IKE probe replies are also required.
     */
    static final int UNANSWERED_BESIDE_KNOCKS = 4;

    static final int KNOCKS = 3;

    /**
     * The number of IKE probe replies required before a connecting SA is considered stale. It allows for the daemon's own retransmission, which comes within two seconds.
     */
    static final int KNOCKS_WHILE_CONNECTING = 8;

    /**
     * The time that a connector with IKE workers may need, when overloaded, to install the route for a new SA. Until then its replies leave through a different daemon.
     */
    public static final Duration UNROUTED = Duration.ofSeconds(12);

    private final Map<Tunnel, Watch> watches = new HashMap<>();
    private final Map<IkeProbe, Long> answers = new HashMap<>();
    private final SortedSet<IkeProbe> knocks = new TreeSet<>();
    private final SortedSet<IpAddress> silent = new TreeSet<>();
    private final Set<Tunnel> dead = new HashSet<>();

    /**
     * Identifies a local IKE SA across both IKE daemons.
     */
    public record Tunnel(Daemon daemon, long id) {}

    /**
     * The packet counters of a tunnel at the time when the last inbound packet was seen.
     * @param firstReplyCount the IKE probe reply count when the first reply after that packet was seen
     * @param outAtFirstReply the outbound packet count at that first reply
     */
    private record Watch(long in, long out, long since, long answered, long outThen) {
        private static final long NEVER = -1;
    }

    /**
     * Records a reply to an IKE probe.
     */
    public void answered(IkeProbe knock) {
        answers.merge(knock, 1L, Long::sum);
    }

    /**
     * Checks all IKE SAs of the connections that this node initiates.
     */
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
            return; // The peer's NAT would drop the IKE probe.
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

    /**
     * Returns the endpoints to which IKE probes should be sent now.
     */
    public SortedSet<IkeProbe> knocks() {
        return new TreeSet<>(knocks);
    }

    /**
     * Returns the fabric addresses of peers to which packets are sent but from which no packets arrive.
     */
    public SortedSet<IpAddress> peers() {
        return new TreeSet<>(silent);
    }

    /**
     * Returns whether the peer's IKE daemon is reachable but no longer has the IKE SA.
     */
    public boolean isDead(Daemon daemon, IkeSa association) {
        return dead.contains(new Tunnel(daemon, association.id()));
    }
}
