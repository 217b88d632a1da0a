// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Subject;
import io.selvedge.plan.OverTcp;
import io.selvedge.plan.PeerPlan;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Finds the connectors that answer by TCP and not by UDP (N17), and when UDP is back. While one is
 * silent, its daemon is knocked at both ways; where neither answers, nothing changes. Owned by one
 * thread; times are milliseconds of a clock that never jumps.
 */
final class TcpFallback {
    /**
     * Answers lie so far apart at least: what waited in a stream during a cut is answered at once.
     */
    private static final long SPAN_MILLIS = 1_900;

    /** A tunnel that can stand does by then. */
    static final long DOUBT_MILLIS = 2_000;

    private static final long TURN_MILLIS = 8_000;

    private final Map<Subject, Long> turns = new HashMap<>();
    private final Map<Subject, Long> doubted = new HashMap<>();
    private final Map<Subject, Integer> ports = new HashMap<>();
    private final IkeProbeLog answers = new IkeProbeLog();
    private final SortedSet<IkeProbe> knocks = new TreeSet<>();
    private final Map<IkeProbe, IkeProbe> doors = new HashMap<>();
    private final Set<IpAddress> uplinks = new HashSet<>();

    void answered(IkeProbe knock, long now) {
        if (knocks.contains(knock)) {
            answers.answered(knock, now);
        }
    }

    /** The connectors to reach by TCP from now on. */
    Set<Subject> step(
            List<PeerPlan> connectors, ObservedPaths observed, Set<IpAddress> silent, long now) {
        var blocked = new TreeSet<Subject>();
        var doubtful = new HashSet<Subject>();
        knocks.clear();
        doors.clear();
        uplinks.clear();
        for (var peer : connectors) {
            var connection = peer.overUdp();
            if (peer.detours().tcpPort() == 0
                    || connection == null
                    || connection.remoteAddresses().isEmpty()) {
                continue;
            }
            var address = address(peer, connection.remoteAddresses(), now);
            var udp =
                    connection.remotePorts().stream()
                            .map(port -> new IkeProbe(address, port))
                            .toList();
            var door = new IkeProbe(OverTcp.door(peer), OverTcp.PORT);
            doors.put(door, new IkeProbe(address, peer.detours().tcpPort()));
            if (connection.localAddress() != null) {
                uplinks.add(connection.localAddress());
            }
            if (peer.detours().overUdp() != null) {
                knocks.addAll(udp);
                if (udp.stream().anyMatch(each -> !answers.decides(each, SPAN_MILLIS, now))) {
                    blocked.add(peer.peer());
                }
            } else if (silent.contains(peer.address())
                    || PeerSas.with(peer, observed).own().isEmpty()) {
                doubtful.add(peer.peer());
                if (!Objects.equals(
                        ports.put(peer.peer(), connection.remotePort()), connection.remotePort())) {
                    doubted.remove(peer.peer()); // Nobody has knocked there yet.
                }
                if (now - doubted.computeIfAbsent(peer.peer(), _ -> now) >= DOUBT_MILLIS) {
                    knocks.addAll(udp);
                    knocks.add(door);
                    if (answers.decides(door, SPAN_MILLIS, now)
                            && udp.stream().anyMatch(each -> !answers.isAnswered(each, now))) {
                        blocked.add(peer.peer());
                    }
                }
            }
        }
        doubted.keySet().retainAll(doubtful);
        ports.keySet().retainAll(doubtful);
        answers.retain(knocks);
        return blocked;
    }

    /** Of several, each in turn while it is in doubt; then the one that was last. */
    private IpAddress address(PeerPlan peer, List<IpAddress> all, long now) {
        var since = doubted.get(peer.peer());
        if (since != null
                && !answers.isAnswered(new IkeProbe(OverTcp.door(peer), OverTcp.PORT), now)) {
            turns.put(peer.peer(), (now - since) / TURN_MILLIS);
        }
        return all.get(Math.floorMod(turns.getOrDefault(peer.peer(), 0L), all.size()));
    }

    /** From where the streams of {@link #doors} are to come. */
    Set<IpAddress> uplinks() {
        return uplinks;
    }

    SortedSet<IkeProbe> knocks() {
        return knocks;
    }

    /** By each door on loopback, the TCP port that it leads to. */
    Map<IkeProbe, IkeProbe> doors() {
        return doors;
    }
}
