// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PathAction;
import io.selvedge.paths.PeerSas;
import io.selvedge.paths.sa.ConnectorHandover;
import io.selvedge.plan.Connectors;
import io.selvedge.plan.IpsecResource;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.PeerPlan.Daemon;
import io.selvedge.plan.Plan;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Which connector relays for a node: the best of several (N7). Owned by one thread; times are
 * milliseconds of a clock that never jumps.
 */
final class Relays {
    private final Failover failover = new Failover();
    private final ConnectorHandover handover = new ConnectorHandover();

    private List<PeerPlan> connectors = List.of();
    private @Nullable PeerPlan connector;
    private boolean stranded;
    private Map<String, Long> heard = Map.of();

    /** Sees to the connectors; {@code silent} are the peers whose tunnels answer nothing. */
    void step(
            Plan plan,
            ObservedPaths observed,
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
                                .filter(peer -> PeerSas.with(peer, observed).stand())
                                .findFirst()
                                .orElse(null)
                        : failover.carrier();
        judge(observed, silent);
    }

    /**
     * A tunnel that ends is silent no more, so it takes a packet to tell that a connector is back.
     */
    private void judge(ObservedPaths observed, Set<IpAddress> silent) {
        var before = heard;
        heard =
                connectors.stream()
                        .collect(
                                Collectors.toMap(
                                        PeerPlan::name,
                                        peer ->
                                                PeerSas.with(peer, observed)
                                                        .packets(IkeSa.Child::packetsIn)));
        if (connector == null || silent.contains(connector.address())) {
            stranded = true;
        } else if (heard.getOrDefault(connector.name(), 0L)
                > before.getOrDefault(connector.name(), 0L)) {
            stranded = false;
        }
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

    /** Best first; none on a connector. */
    List<PeerPlan> connectors() {
        return connectors;
    }

    /** The one whose tunnel takes what no other does; null while none stands. */
    @Nullable PeerPlan connector() {
        return connector;
    }

    /** Whether no connector answers. */
    boolean isStranded() {
        return stranded;
    }

    Failover failover() {
        return failover;
    }

    boolean isSettled() {
        return failover.isSettled();
    }
}
