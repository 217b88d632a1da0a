// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;
import io.selvedge.plan.Connectors;
import io.selvedge.plan.IpsecResource;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.PeerPlan.Daemon;
import io.selvedge.plan.Plan;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Who relays for a node: its connector, the best of several, or, when none is left, an edge that is
 * trusted with it (N5, N7). Owned by one thread; times are milliseconds of a clock that never
 * jumps.
 */
final class Relays {
    private final Failover failover = new Failover();
    private final Handover handover = new Handover();
    private final Transits edges = new Transits();
    private List<PeerPlan> connectors = List.of();
    private @Nullable PeerPlan connector;
    private boolean stranded;

    /** Sees to the connectors; {@code silent} are the peers whose tunnels answer nothing. */
    void step(
            Plan plan,
            Observed observed,
            Set<IpAddress> silent,
            long now,
            List<PathAction> actions) {
        if (isConnector(plan)) {
            connectors = List.of();
            handover.step(plan, observed, now, actions);
        } else {
            var all =
                    plan.peers().values().stream()
                            .filter(peer -> peer.daemon() == Daemon.RELAY)
                            .map(PeerPlan::peer)
                            .toList();
            connectors =
                    Connectors.preferred(plan.self(), all).stream()
                            .map(each -> Objects.requireNonNull(plan.peers().get(each)))
                            .toList();
        }
        var several =
                connectors.stream()
                        .filter(peer -> Objects.requireNonNull(peer.connection()).transit() != null)
                        .toList();
        failover.step(several, plan, observed, now, actions);
        connector =
                several.isEmpty()
                        ? connectors.stream()
                                .filter(peer -> Tunnels.with(peer, observed).stand())
                                .findFirst()
                                .orElse(null)
                        : failover.carrier();
        stranded = connector == null || silent.contains(connector.address());
    }

    /** Nodes come to a connector, whatever others it goes to itself. */
    static boolean isConnector(Plan plan) {
        return plan.peers().values().stream()
                .filter(peer -> peer.daemon() == Daemon.RELAY)
                .map(PeerPlan::connection)
                .anyMatch(connection ->
                        connection != null && (!connection.initiator() || isMesh(connection)));
    }

    private static boolean isMesh(IpsecResource.Connection connection) {
        var transit = connection.transit();
        return transit != null && transit.local().equals(transit.remote());
    }

    /** Sees to the edges that relay, among those whose direct paths carry. */
    void stepEdges(
            Plan plan,
            Observed observed,
            Set<String> carrying,
            long now,
            List<PathAction> actions) {
        var willing =
                plan.peers().values().stream()
                        .filter(peer -> peer.detours().relays() && carrying.contains(peer.name()))
                        .toList();
        edges.look(willing, plan, observed, now);
        edges.widen(willing, observed, _ -> true, now, actions);
        edges.choose(willing, now, actions);
    }

    /** Best first; none on a connector. */
    List<PeerPlan> connectors() {
        return connectors;
    }

    /** The one whose tunnel takes what no other does; null while none stands. */
    @Nullable PeerPlan connector() {
        return connector;
    }

    /** The edge that relays now; null while a connector answers, or no edge would. */
    @Nullable PeerPlan edge() {
        return stranded ? edges.carrier() : null;
    }

    Failover failover() {
        return failover;
    }

    boolean isSettled() {
        return failover.isSettled() && edges.isSettled();
    }
}
