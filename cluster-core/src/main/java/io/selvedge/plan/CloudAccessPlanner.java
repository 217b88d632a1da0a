// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudNetwork;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Subject;
import io.selvedge.plan.FilterResource.AllowedPair;
import io.selvedge.replication.trust.View;
import io.selvedge.replication.trust.View.Trusted;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Adds to a plan the routes, filter rules and NAT that connect edges with all nodes in the cloud.
 * On a node whose pods use another CNI plugin, only traffic to edge prefixes is blocked by default.
 * Traffic within the cloud therefore still works if Selvedge's records are missing.
 */
final class CloudAccessPlanner {

    static final String RULE = "cloud access is allowed by default";

    private final Plan plan;
    private final View view;
    private final NodeGrant own;
    private final CloudNetwork cloud;
    private final HostNetworkSettings config;
    private final PlanReason reason;
    private final SortedMap<String, PlannedResource<IpResource>> ip;
    private final SortedMap<String, PlannedResource<FilterResource>> filter;

    CloudAccessPlanner(
            Plan plan,
            View view,
            Trusted<FabricSettings> settings,
            NodeGrant own,
            HostNetworkSettings config) {
        this.plan = plan;
        this.view = view;
        this.own = own;
        this.cloud = settings.payload().cloud();
        this.config = config;
        this.reason = new PlanReason(RULE, List.of(settings.record()));
        this.ip = new TreeMap<>(plan.ip());
        this.filter = new TreeMap<>(plan.filter());
    }

    Plan plan() {
        if (own.access().denied()) {
            return plan;
        }
        var added = own.isEdge() ? planEdge() : planCloudNode();
        return plan.with(ip, filter, added);
    }

    private CloudPlan planEdge() {
        var remotePods = new TreeSet<>(config.supported(cloud.pods()));
        for (var here : own.podCidrs()) {
            for (var there : remotePods) {
                if (here.isV6() == there.isV6()) {
                    put(filter, new AllowedPair(here, there), reason);
                    put(filter, new AllowedPair(there, here), reason);
                }
            }
        }
        connectors().forEach(grant -> remotePods.addAll(config.supported(grant.podCidrs())));
        var hosts =
                new HostNat(
                        own.podCidrs(),
                        remotePods,
                        cloud.hosts(),
                        hostsOf(own),
                        List.of(),
                        HostNat.ApiRelay.NONE);
        return new CloudPlan(List.of(), List.of(), new TreeMap<>(), hosts);
    }

    private CloudPlan planCloudNode() {
        var openEdges = new TreeSet<Cidr>();
        var others = new TreeMap<IpAddress, IpAddress>();
        var edges =
                view.grants().values().stream().filter(grant -> grant.payload().isEdge()).toList();
        for (var edge : edges) {
            if (!edge.payload().access().denied()) {
                openEdges.addAll(config.supported(edge.payload().podCidrs()));
                others.putAll(hostsOf(edge.payload()));
            }
        }
        var addresses = new TreeMap<>(cloud.hosts());
        addresses.values().retainAll(own.podCidrs().stream().map(Cidr::gateway).toList());
        if (!cloud.usesForeignCni(own)) {
            var hosts =
                    new HostNat(
                            own.podCidrs(), openEdges, others, addresses, List.of(), apiRelay());
            return new CloudPlan(List.of(), List.of(), new TreeMap<>(), hosts);
        }
        edges.forEach(this::failClosed);
        var pods = config.supported(cloud.pods());
        var gateways = cloud.probeAddresses(own);
        var hosts = new HostNat(pods, openEdges, others, addresses, gateways, apiRelay());
        if (!own.isConnector()) {
            return new CloudPlan(
                    gateways, probeAddresses(connectors()), connectorsByPrefix(), hosts);
        }
        pods.forEach(cidr -> put(filter, new FilterResource.CloudPods(cidr), reason));
        openEdges.forEach(cidr -> put(filter, new FilterResource.OpenEdge(cidr), reason));
        return new CloudPlan(gateways, List.of(), new TreeMap<>(), hosts);
    }

    private HostNat.ApiRelay apiRelay() {
        var gateways =
                cloud.apiServers().keySet().stream()
                        .flatMap(server -> Cidr.gatewayFor(server, own.podCidrs()).stream())
                        .distinct()
                        .toList();
        return own.isConnector()
                ? new HostNat.ApiRelay(gateways, cloud.apiServers())
                : HostNat.ApiRelay.NONE;
    }

    private void failClosed(Trusted<NodeGrant> edge) {
        var closed =
                new PlanReason(
                        "fail closed: edges are reachable only through a connector",
                        List.of(edge.record()));
        for (var cidr : config.supported(edge.payload().podCidrs())) {
            put(ip, new IpResource.EdgeRoute(cidr, null), closed);
            if (own.isConnector()) {
                put(filter, new FilterResource.ClusterCidr(cidr), closed);
            }
        }
    }

    /**
     * Returns, for each edge prefix, the connector addresses in order of preference. The connector
     * through which the edge sends comes first, so that replies take the same path.
     */
    private SortedMap<Cidr, List<IpAddress>> connectorsByPrefix() {
        var connectorsByPrefix = new TreeMap<Cidr, List<IpAddress>>();
        view.grants()
                .forEach((node, grant) -> {
                    var edge = grant.payload();
                    if (edge.isEdge() && !edge.access().denied()) {
                        var addresses =
                                probeAddresses(
                                        ConnectorRanker.forReaching(node, view).stream()
                                                .filter(each -> plan.peers().containsKey(each))
                                                .map(this::grant));
                        config.supported(edge.podCidrs())
                                .forEach(cidr -> connectorsByPrefix.put(cidr, addresses));
                    }
                });
        return connectorsByPrefix;
    }

    private List<IpAddress> probeAddresses(Stream<NodeGrant> connectors) {
        return connectors.flatMap(connector -> cloud.probeAddresses(connector).stream()).toList();
    }

    /**
     * Returns the grants of the connectors that this node peers with. Only meaningful on a node
     * that is not a connector.
     */
    private Stream<NodeGrant> connectors() {
        return plan.peers().values().stream()
                .filter(peer -> peer.kind() == PeerPlan.Kind.CONNECTOR)
                .map(peer -> grant(peer.peer()));
    }

    private NodeGrant grant(Subject node) {
        return TunnelEnd.withoutEndpoints(view, node).payload();
    }

    private static SortedMap<IpAddress, IpAddress> hostsOf(NodeGrant edge) {
        var hosts = new TreeMap<IpAddress, IpAddress>();
        for (var address : edge.access().addresses()) {
            Cidr.gatewayFor(address, edge.podCidrs())
                    .ifPresent(gateway -> hosts.put(address, gateway));
        }
        return hosts;
    }

    private static <R extends HostResource> void put(
            SortedMap<String, PlannedResource<R>> all, R resource, PlanReason reason) {
        all.putIfAbsent(resource.key(), new PlannedResource<>(resource, reason));
    }
}
