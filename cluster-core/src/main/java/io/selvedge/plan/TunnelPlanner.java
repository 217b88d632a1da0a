// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.plan.IpResource.PathRoute;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.IpsecResource.Selectors;
import io.selvedge.plan.PeerPlan.Kind;
import io.selvedge.plan.PeerPlan.Via;
import io.selvedge.replication.trust.View.Believed;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Plans the tunnel between two nodes from the perspective of one of them. The result depends only on the arguments, and swapping the two ends gives the matching plan for the other node.
 */
record TunnelPlanner(Believed<FabricSettings> settings, HostConfig defaults) {
    PeerPlan plan(Peering bond, TunnelEnd here, TunnelEnd there) {
        return switch (bond.kind()) {
            case CONNECTOR -> viaConnector(bond, here, there);
            case COMMUNITY -> direct(bond, here, here.prefixes(), there, there.prefixes());
            case BACKBONE -> direct(bond, here, here.address(), there, there.address());
        };
    }

    /**
     * Plans one end of the tunnel between a connector and another node, which is the initiator. With several connectors, the first CHILD_SA covers only the two nodes, so that each connector can be probed separately, and relayed traffic uses a second CHILD_SA.
     */
    private PeerPlan viaConnector(Peering bond, TunnelEnd here, TunnelEnd there) {
        var fabric = settings.payload();
        boolean mesh = isConnector(here) && isConnector(there);
        boolean initiator = mesh ? here.node().compareTo(there.node()) < 0 : isConnector(there);
        boolean controlAlone = !mesh && fabric.cloud().attaches((initiator ? here : there).says());
        boolean byOtherCni =
                fabric.cloud().attaches(here.says()) && fabric.cloud().attaches(there.says());
        var local = byOtherCni ? here.address() : here.prefixes();
        var remote = byOtherCni ? there.address() : there.prefixes();
        var all = new TreeSet<Cidr>(controlAlone ? List.of() : fabric.clusterCidrs());
        all.add(fabric.fabricCidr());
        var wide =
                Selectors.meeting(
                        isConnector(here) ? all : local, isConnector(there) ? all : remote);
        int named =
                there.says().publicPort() == 0 ? fabric.ports().udp() : there.says().publicPort();
        int port = named == 0 || !initiator ? Connection.IKE_PORT : named;
        var assigned =
                fabric.ports().workers() && !mesh
                        ? new AlternatePaths.Assigned(
                                IkeWorker.of((initiator ? here : there).says().fabricAddress()),
                                port)
                        : null;
        var at =
                new Place(
                        initiator
                                ? fabric.connectors().getOrDefault(there.node(), List.of())
                                : List.of(),
                        assigned != null && initiator ? assigned.worker().port() : port,
                        initiator);
        var connection =
                fabric.hasStandby()
                        ? connection(here, there, at, Selectors.meeting(local, remote)).with(wide)
                        : connection(here, there, at, wide);
        boolean elsewhere =
                fabric.hasStandby()
                        && !isConnector(there)
                        && there.connectors().stream()
                                .anyMatch(each -> fabric.connectors().containsKey(each))
                        && !there.connectors().contains(here.node());
        var records = List.of(settings.record(), here.grant().record(), there.grant().record());
        return peer(
                bond.kind(),
                here,
                there,
                Via.DIRECT,
                connection,
                routes(here, isConnector(here) ? remote : all, defaults.relayDevice()),
                new Reason(bond.rule(), records),
                new AlternatePaths(
                        elsewhere, null, fabric.ports().tcp(), assigned, false, List.of()));
    }

    private boolean isConnector(TunnelEnd end) {
        return end.says().isConnector() && settings.payload().connectors().containsKey(end.node());
    }

    private PeerPlan direct(
            Peering bond,
            TunnelEnd here,
            SortedSet<Cidr> local,
            TunnelEnd there,
            SortedSet<Cidr> remote) {
        var records = new LinkedHashSet<>(bond.records());
        boolean community = bond.kind() == Kind.COMMUNITY;
        if (!community) {
            records.addAll(List.of(here.grant().record(), there.grant().record()));
        }
        var routes = routes(here, remote, defaults.directDevice());
        var byEdge = community ? routes : List.<PathRoute>of();
        var plain = DirectPath.between(here, there);
        var path = plain == null && community ? DirectPath.punched(here, there) : plain;
        if (path == null) {
            var reason =
                    new Reason(
                            bond.rule() + "; relayed because no direct path is known",
                            List.copyOf(records));
            return peer(
                    bond.kind(),
                    here,
                    there,
                    Via.RELAY,
                    null,
                    List.of(),
                    reason,
                    new AlternatePaths(false, null, 0, null, false, byEdge));
        }
        boolean initiator = path.initiator().equals(here.node());
        var at =
                initiator
                        ? new Place(path.addresses(), path.port(), true)
                        : new Place(List.of(), Connection.IKE_PORT, false);
        var transit = community && plain != null ? relayed(here, there) : null;
        var punch =
                plain != null
                        ? null
                        : new AlternatePaths.Punch(
                                Objects.requireNonNull(here.mapping()).payload(),
                                Objects.requireNonNull(there.mapping()).payload());
        records.addAll(path.reason().records());
        return peer(
                bond.kind(),
                here,
                there,
                path.via(),
                connection(here, there, at, Selectors.meeting(local, remote)).with(transit),
                routes,
                new Reason(bond.rule() + "; " + path.reason().rule(), List.copyOf(records)),
                new AlternatePaths(
                        false, punch, 0, null, transit != null && there.says().isRelay(), byEdge));
    }

    /**
     * Returns the traffic selectors for the traffic that one of two edges relays for the other, or null unless exactly one of them is a relay.
     */
    private @Nullable Selectors relayed(TunnelEnd here, TunnelEnd there) {
        if (here.says().isRelay() == there.says().isRelay()) {
            return null;
        }
        return here.says().isRelay()
                ? Selectors.meeting(around(here), there.prefixes())
                : Selectors.meeting(here.prefixes(), around(there));
    }

    /**
     * Returns the fabric prefixes in which a relay edge has an address. The edge cannot install a CHILD_SA for any other prefix.
     */
    private SortedSet<Cidr> around(TunnelEnd relay) {
        var around = new TreeSet<>(settings.payload().clusterCidrs());
        around.removeIf(cluster -> relay.says().podCidrs().stream().noneMatch(cluster::contains));
        around.add(settings.payload().fabricCidr());
        return around;
    }

    /**
     * The remote addresses and port of a tunnel. The address list is empty on the responder.
     */
    private record Place(List<IpAddress> addresses, int port, boolean initiator) {}

    private static Connection connection(
            TunnelEnd here, TunnelEnd there, Place at, Selectors selectors) {
        return new Connection(
                here.says().name(),
                here.says().ikeKey(),
                there.says().name(),
                there.says().ikeKey(),
                at.addresses(),
                at.port(),
                at.initiator(),
                selectors.local(),
                selectors.remote());
    }

    private PeerPlan peer(
            Kind kind,
            TunnelEnd here,
            TunnelEnd there,
            Via via,
            @Nullable Connection connection,
            List<PathRoute> routes,
            Reason reason,
            AlternatePaths detours) {
        return new PeerPlan(
                there.node(),
                there.says().name(),
                kind,
                there.says().fabricAddress(),
                kind == Kind.BACKBONE || here.says().isClosedTo(there.says())
                        ? List.of()
                        : settings.payload().cloud().probes(there.says()),
                via,
                connection,
                routes,
                reason,
                detours);
    }

    private List<PathRoute> routes(TunnelEnd here, SortedSet<Cidr> remote, String device) {
        var routes = new ArrayList<PathRoute>();
        for (var cidr : remote) {
            var source = source(here, cidr);
            if (source.isV6() == cidr.isV6()) {
                routes.add(new PathRoute(cidr, device, source));
            }
        }
        return routes;
    }

    /**
     * Returns the source address for a route. Routes to pods use a local pod gateway address, so that the host itself can reach those pods. A connector without pods of that IP family uses its address in the cluster CIDR. All other routes use the fabric address.
     */
    private IpAddress source(TunnelEnd here, Cidr remote) {
        var fabric = settings.payload().fabricCidr();
        if (fabric.contains(remote.gateway()) || fabric.equals(remote)) {
            return here.says().fabricAddress();
        }
        var clusters =
                settings.payload().clusterCidrs().stream()
                        .filter(_ -> here.says().isConnector())
                        .filter(cluster -> cluster.contains(remote))
                        .map(Cidr::base);
        return Stream.concat(here.says().podCidrs().stream().map(Cidr::gateway), clusters)
                .filter(address -> address.isV6() == remote.isV6())
                .findFirst()
                .orElse(here.says().fabricAddress());
    }
}
