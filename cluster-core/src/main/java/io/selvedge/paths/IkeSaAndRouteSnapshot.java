// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostResource;
import io.selvedge.plan.IpResource.Route;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.PeerPlan.IkeDaemon;
import io.selvedge.plan.Plan;
import io.selvedge.plan.RemoteClusterPathPlan;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** An immutable snapshot of a node's IKE SAs and installed path routes. */
public final class IkeSaAndRouteSnapshot {
    private final List<IkeSa> relay;
    private final List<IkeSa> direct;
    private final List<HostResource> routes;
    private final Set<Route> withoutMtu = new HashSet<>();
    private final Map<String, List<IkeSa>> relayByPeer;
    private final Map<String, List<IkeSa>> directByPeer;

    /**
     * Creates a snapshot from state that was read at one point in time.
     *
     * @param relay the IKE SAs with connectors
     * @param direct the IKE SAs with Community members and backbone peers
     * @param routes the installed path routes
     */
    public IkeSaAndRouteSnapshot(
            List<IkeSa> relay, List<IkeSa> direct, Collection<? extends HostResource> routes) {
        this.relay = List.copyOf(relay);
        this.direct = List.copyOf(direct);
        this.routes = List.copyOf(routes);
        for (var each : routes) {
            if (each instanceof Route route) {
                withoutMtu.add(route.withMtu(0));
            }
        }
        this.relayByPeer = byPeer(relay);
        this.directByPeer = byPeer(direct);
    }

    private static Map<String, List<IkeSa>> byPeer(List<IkeSa> sas) {
        var byPeer = new HashMap<String, List<IkeSa>>();
        for (var sa : sas) {
            var peer = IkeSaQueries.peerOf(sa.connection());
            if (peer != null) {
                byPeer.computeIfAbsent(peer, _ -> new ArrayList<>(1)).add(sa);
            }
        }
        return byPeer;
    }

    public List<HostResource> routes() {
        return routes;
    }

    /** Returns whether the route is installed, with any MTU. */
    public boolean isInstalled(Route route) {
        return withoutMtu.contains(route.withMtu(0));
    }

    /**
     * Returns a copy in which each IKE SA that matches a planned connection has that connection's
     * name. The daemon names an incoming SA after the first matching connection, which may belong
     * to an earlier plan. The copy also has transit CHILD_SAs separated from the others.
     */
    public IkeSaAndRouteSnapshot matchedTo(Plan plan) {
        return new IkeSaAndRouteSnapshot(
                matchNames(IkeDaemon.RELAY, relay, plan),
                matchNames(IkeDaemon.DIRECT, direct, plan),
                routes);
    }

    private static List<IkeSa> matchNames(IkeDaemon daemon, List<IkeSa> sas, Plan plan) {
        var planned = new HashMap<String, Connection>();
        for (var peer : plan.peers().values()) {
            if (peer.daemon() == daemon && peer.connection() != null) {
                planned.put(peer.name(), peer.connection());
            }
        }
        return sas.stream()
                .map(sa -> sa.withTransitSplit(plan.ownAddress()))
                .map(sa -> {
                    var connection = planned.get(IkeSaQueries.peerOf(sa.connection()));
                    return connection != null
                                    && !connection.name().equals(sa.connection())
                                    && IkeSaQueries.isAsPlanned(sa, connection)
                            ? sa.withConnection(connection.name())
                            : sa;
                })
                .toList();
    }

    /** Returns the names of the peers that have an IKE SA in the relay daemon. */
    public Stream<String> relayPeers() {
        return relayByPeer.keySet().stream();
    }

    /** Returns the IKE SAs of one daemon. */
    public List<IkeSa> of(IkeDaemon daemon) {
        return switch (daemon) {
            case RELAY -> relay;
            case DIRECT -> direct;
        };
    }

    /** Returns the IKE SAs with one peer, from the current plan or an earlier plan. */
    public List<IkeSa> with(PeerPlan peer) {
        var byPeer = peer.daemon() == IkeDaemon.RELAY ? relayByPeer : directByPeer;
        return Collections.unmodifiableList(byPeer.getOrDefault(peer.name(), List.of()));
    }

    /** Returns the IKE SAs with a connector of a remote cluster. */
    public List<IkeSa> withRemoteConnector(RemoteClusterPathPlan.Tunnel tunnel) {
        return Collections.unmodifiableList(relayByPeer.getOrDefault(tunnel.id(), List.of()));
    }

    /** Returns the CHILD_SAs of the relay daemon, grouped by the peer's fabric address. */
    public Map<IpAddress, List<IkeSa.ChildSa>> relayChildren(Plan plan) {
        var children = new HashMap<IpAddress, List<IkeSa.ChildSa>>();
        for (var peer : plan.peers().values()) {
            for (var sa : relayByPeer.getOrDefault(peer.name(), List.of())) {
                var all = children.computeIfAbsent(peer.address(), _ -> new ArrayList<>());
                all.addAll(sa.children());
                all.addAll(sa.transit());
            }
        }
        return children;
    }
}
