// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalPods;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.Subject;
import io.selvedge.plan.service.ServiceFrontend.Backend;
import io.selvedge.plan.service.ServiceFrontend.Kind;
import io.selvedge.plan.service.ServiceFrontend.MatchKey;
import io.selvedge.plan.service.ServiceFrontend.Protocol;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** Computes the frontends and DNS endpoints of one Service on one node. */
public final class ServicePlanner {
    private final ServiceSpec spec;
    private final List<EndpointCandidate> candidates;
    private final EndpointLocality locality;

    /**
     * Creates a planner for one Service.
     *
     * @param claims the reports about the Service's pods, by reporting node
     */
    ServicePlanner(
            ServiceSpec spec,
            Map<Subject, List<LocalPods.Entry>> claims,
            EndpointLocality locality) {
        this.spec = spec;
        this.candidates = EndpointCandidate.of(spec, claims, locality);
        this.locality = locality;
    }

    /** A frontend of the Service with the endpoints selected for it. */
    public record Selection(MatchKey entry, ServiceSpec.Port port, EndpointSelector selector) {}

    public ServiceSpec spec() {
        return spec;
    }

    /**
     * Returns all endpoints in the order in which DNS answers list them.
     *
     * @param nearest whether to list nearby endpoints first even if the Service does not request it
     */
    public List<DnsRankedEndpoint> dnsEndpoints(boolean nearest) {
        return candidates.stream()
                .map(each -> DnsRankedEndpoint.of(each, spec, nearest, locality))
                .sorted(DnsRankedEndpoint.ORDER)
                .toList();
    }

    /**
     * Returns the endpoint selection for each frontend. A headless Service has no frontends, and IP
     * families that the node's pods do not use are skipped.
     */
    public List<Selection> selections() {
        var all = new ArrayList<Selection>();
        for (var address : spec.clusterIps()) {
            var gateway = Cidr.gatewayFor(address, locality.baseConfig().pods()).orElse(null);
            for (var port : spec.ports()) {
                var protocol = Protocol.named(port.protocol());
                if (gateway == null || protocol == null) {
                    continue;
                }
                var eligible =
                        candidates.stream()
                                .filter(each ->
                                        each.address().isV6() == address.isV6()
                                                && each.pod().target(port) != 0)
                                .toList();
                all.add(
                        new Selection(
                                new MatchKey(Kind.CLUSTER_IP, address, protocol, port.port()),
                                port,
                                new EndpointSelector(
                                        spec, eligible, spec.options().internalLocal(), locality)));
                for (var kind : nodePorts(port)) {
                    all.add(
                            new Selection(
                                    new MatchKey(kind, gateway, protocol, port.nodePort()),
                                    port,
                                    new EndpointSelector(
                                            spec, eligible, kind != Kind.NODE_PORT, locality)));
                }
            }
        }
        return all;
    }

    /**
     * Returns whether the port's NodePort is not served because the node itself listens on that
     * port number.
     */
    public boolean hasReservedNodePort(ServiceSpec.Port port) {
        return port.nodePort() != 0
                && locality.baseConfig().reservedPorts().contains(port.nodePort());
    }

    /** Returns whether the Service has endpoints but none of them provides this port. */
    public boolean isUnmatched(ServiceSpec.Port port) {
        return !candidates.isEmpty()
                && candidates.stream().allMatch(each -> each.pod().target(port) == 0);
    }

    private List<Kind> nodePorts(ServiceSpec.Port port) {
        if (port.nodePort() == 0 || hasReservedNodePort(port)) {
            return List.of();
        }
        return spec.options().externalLocal()
                ? List.of(Kind.NODE_PORT, Kind.NODE_PORT_FROM_TUNNEL, Kind.NODE_PORT_EXTERNAL)
                : List.of(Kind.NODE_PORT, Kind.NODE_PORT_FROM_TUNNEL);
    }

    List<ServiceFrontend> frontends() {
        return selections().stream().map(this::frontend).toList();
    }

    private ServiceFrontend frontend(Selection selection) {
        var backends = new TreeSet<Backend>();
        var lingering = new TreeSet<Backend>();
        var hairpins = new TreeSet<IpAddress>();
        for (var each : selection.selector().evaluations()) {
            var backend = new Backend(each.to(), each.candidate().pod().target(selection.port()));
            if (each.verdict() == EndpointSelector.Verdict.CHOSEN) {
                backends.add(backend);
                if (selection.entry().kind() == Kind.CLUSTER_IP && locality.isOwnPod(each.to())) {
                    hairpins.add(each.to());
                }
            } else if (each.verdict().keepsExistingFlows()
                    && selection.entry().protocol() == Protocol.UDP) {
                lingering.add(backend);
            }
        }
        return new ServiceFrontend(
                spec.id(),
                selection.entry(),
                List.copyOf(backends),
                List.copyOf(lingering),
                spec.affinitySeconds(),
                List.copyOf(hairpins));
    }

    /**
     * Returns the forwarding rules that send connections from peers, addressed to this node's
     * gateway, to backends in the host network.
     */
    Map<MatchKey, Backend> hostPorts() {
        var ports = new HashMap<MatchKey, Backend>();
        for (var each : candidates) {
            if (locality.self().equals(each.pod().node())
                    && !locality.isOwnPod(each.address())
                    && !each.pod().traits().has(ServiceSpec.EndpointFlag.LAN_DEVICE)
                    && locality.route(locality.self(), each.address()).reach()
                            == EndpointLocality.Reachability.LOCAL) {
                var gateway =
                        Cidr.gatewayFor(each.address(), locality.baseConfig().pods()).orElse(null);
                for (var port : spec.ports()) {
                    var protocol = Protocol.named(port.protocol());
                    int target = each.pod().target(port);
                    if (gateway != null && protocol != null && target != 0) {
                        ports.put(
                                new MatchKey(Kind.HOST_PORT, gateway, protocol, target),
                                new Backend(each.address(), target));
                    }
                }
            }
        }
        return ports;
    }
}
