// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.fabric.trust.View.Believed;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.plan.IpResource.PathRoute;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.PeerPlan.Kind;
import io.selvedge.plan.PeerPlan.Via;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The tunnel between two nodes, seen from one of them. A function of its arguments; with the ends
 * exchanged it gives the mirror image.
 */
record TunnelPlanner(Believed<FabricSettings> settings, NodeDefaults defaults) {
    /** IKE's port; 4500 follows from it for NAT traversal (RFC 7296). */
    private static final int IKE_PORT = 500;

    PeerPlan plan(Peering bond, TunnelEnd here, TunnelEnd there) {
        return switch (bond.kind()) {
            case CONNECTOR -> viaConnector(bond, here, there);
            case COMMUNITY -> direct(bond, here, here.prefixes(), there, there.prefixes());
            case BACKBONE -> direct(bond, here, here.address(), there, there.address());
        };
    }

    /** One end of the tunnel between a connector and another node, which initiates. */
    private PeerPlan viaConnector(Peering bond, TunnelEnd here, TunnelEnd there) {
        var fabric = settings.payload();
        boolean initiator =
                !(here.says().isConnector() && fabric.connectors().containsKey(here.node()));
        var node = initiator ? here : there;
        boolean controlAlone = fabric.cloud().attaches(node.says());
        var its = controlAlone ? node.address() : node.prefixes();
        var all = new TreeSet<Cidr>(controlAlone ? List.of() : fabric.clusterCidrs());
        all.add(fabric.fabricCidr());
        List<IpAddress> addresses =
                initiator ? fabric.connectors().getOrDefault(there.node(), List.of()) : List.of();
        var connection =
                connection(
                        here,
                        there,
                        addresses,
                        initiator,
                        initiator ? its : all,
                        initiator ? all : its);
        var records = List.of(settings.record(), here.grant().record(), there.grant().record());
        return peer(
                bond.kind(),
                here,
                there,
                Via.DIRECT,
                connection,
                routes(here, initiator ? all : its, defaults.relayDevice()),
                new Reason(bond.rule(), records));
    }

    private PeerPlan direct(
            Peering bond,
            TunnelEnd here,
            SortedSet<Cidr> local,
            TunnelEnd there,
            SortedSet<Cidr> remote) {
        var records = new LinkedHashSet<>(bond.records());
        if (bond.kind() == Kind.BACKBONE) {
            records.addAll(List.of(here.grant().record(), there.grant().record()));
        }
        var path = DirectPath.between(here, there);
        if (path == null) {
            var rule = bond.rule() + "; no direct way known, so by relay";
            var reason = new Reason(rule, List.copyOf(records));
            return peer(bond.kind(), here, there, Via.RELAY, null, List.of(), reason);
        }
        boolean initiator = path.initiator().equals(here.node());
        var addresses = initiator ? path.addresses() : List.<IpAddress>of();
        records.addAll(path.reason().records());
        return peer(
                bond.kind(),
                here,
                there,
                path.via(),
                connection(here, there, addresses, initiator, local, remote),
                routes(here, remote, defaults.directDevice()),
                new Reason(bond.rule() + "; " + path.reason().rule(), List.copyOf(records)));
    }

    /** Selects what both ends have a family in common for: nothing else could pass. */
    private static Connection connection(
            TunnelEnd here,
            TunnelEnd there,
            List<IpAddress> addresses,
            boolean initiator,
            SortedSet<Cidr> local,
            SortedSet<Cidr> remote) {
        return new Connection(
                here.says().name(),
                here.says().ikeKey(),
                there.says().name(),
                there.says().ikeKey(),
                addresses,
                IKE_PORT,
                initiator,
                meeting(local, remote),
                meeting(remote, local));
    }

    /** Those of a family that the others have, too. */
    private static SortedSet<Cidr> meeting(SortedSet<Cidr> some, SortedSet<Cidr> others) {
        return some.stream()
                .filter(each -> others.stream().anyMatch(other -> other.isV6() == each.isV6()))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private PeerPlan peer(
            Kind kind,
            TunnelEnd here,
            TunnelEnd there,
            Via via,
            @Nullable Connection connection,
            List<PathRoute> routes,
            Reason reason) {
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
                reason);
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
     * To pods from an own pod address, so that the host reaches them; without pods of that family,
     * a connector has an address of each cluster CIDR. Else between fabric addresses.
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
