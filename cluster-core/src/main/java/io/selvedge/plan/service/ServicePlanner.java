// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalPods;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.Subject;
import io.selvedge.plan.service.Frontend.Backend;
import io.selvedge.plan.service.Frontend.Entry;
import io.selvedge.plan.service.Frontend.Kind;
import io.selvedge.plan.service.Frontend.Protocol;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * Computes the frontends and DNS endpoints of one Service on one node.
 */
public final class ServicePlanner {
    private final ServiceSpec spec;
    private final List<Candidate> candidates;
    private final EndpointLocality around;

    /**
     * Creates a planner for one Service.
     * @param claims the reports about the Service's pods, by reporting node
     */
    ServicePlanner(
            ServiceSpec spec, Map<Subject, List<LocalPods.Entry>> claims, EndpointLocality around) {
        this.spec = spec;
        this.candidates = Candidate.of(spec, claims, around);
        this.around = around;
    }

    /**
     * A frontend of the Service with the endpoints selected for it.
     */
    public record Chosen(Entry entry, ServiceSpec.Port port, EndpointSelector choice) {}

    public ServiceSpec spec() {
        return spec;
    }

    /**
     * Returns all endpoints in the order in which DNS answers list them.
     * @param nearest whether to list nearby endpoints first even if the Service does not request it
     */
    public List<DnsEndpoint> listed(boolean nearest) {
        return candidates.stream()
                .map(each -> DnsEndpoint.of(each, spec, nearest, around))
                .sorted(DnsEndpoint.ORDER)
                .toList();
    }

    /**
     * Returns the endpoint selection for each frontend. A headless Service has no frontends, and IP families that the node's pods do not use are skipped.
     */
    public List<Chosen> choices() {
        var all = new ArrayList<Chosen>();
        for (var address : spec.clusterIps()) {
            var gateway = Cidr.gatewayFor(address, around.ground().pods()).orElse(null);
            for (var port : spec.ports()) {
                var protocol = Protocol.named(port.protocol());
                if (gateway == null || protocol == null) {
                    continue;
                }
                var able =
                        candidates.stream()
                                .filter(each ->
                                        each.address().isV6() == address.isV6()
                                                && each.pod().target(port) != 0)
                                .toList();
                all.add(
                        new Chosen(
                                new Entry(Kind.CLUSTER_IP, address, protocol, port.port()),
                                port,
                                new EndpointSelector(
                                        spec, able, spec.options().internalLocal(), around)));
                for (var kind : nodePorts(port)) {
                    all.add(
                            new Chosen(
                                    new Entry(kind, gateway, protocol, port.nodePort()),
                                    port,
                                    new EndpointSelector(
                                            spec, able, kind != Kind.NODE_PORT, around)));
                }
            }
        }
        return all;
    }

    /**
     * Returns whether the port's NodePort is not served because the node itself listens on that port number.
     */
    public boolean isWithheld(ServiceSpec.Port port) {
        return port.nodePort() != 0 && around.ground().ownPorts().contains(port.nodePort());
    }

    /**
     * Returns whether the Service has endpoints but none of them provides this port.
     */
    public boolean isUnmatched(ServiceSpec.Port port) {
        return !candidates.isEmpty()
                && candidates.stream().allMatch(each -> each.pod().target(port) == 0);
    }

    private List<Kind> nodePorts(ServiceSpec.Port port) {
        if (port.nodePort() == 0 || isWithheld(port)) {
            return List.of();
        }
        return spec.options().externalLocal()
                ? List.of(Kind.NODE_PORT, Kind.NODE_PORT_OF_PEERS, Kind.NODE_PORT_OF_STRANGERS)
                : List.of(Kind.NODE_PORT, Kind.NODE_PORT_OF_PEERS);
    }

    List<Frontend> frontends() {
        return choices().stream().map(this::frontend).toList();
    }

    private Frontend frontend(Chosen chosen) {
        var backends = new TreeSet<Backend>();
        var lingering = new TreeSet<Backend>();
        var hairpins = new TreeSet<IpAddress>();
        for (var each : chosen.choice().judged()) {
            var backend = new Backend(each.to(), each.candidate().pod().target(chosen.port()));
            if (each.verdict() == EndpointSelector.Verdict.CHOSEN) {
                backends.add(backend);
                if (chosen.entry().kind() == Kind.CLUSTER_IP && around.isOwnPod(each.to())) {
                    hairpins.add(each.to());
                }
            } else if (each.verdict().lingers() && chosen.entry().protocol() == Protocol.UDP) {
                lingering.add(backend);
            }
        }
        return new Frontend(
                spec.id(),
                chosen.entry(),
                List.copyOf(backends),
                List.copyOf(lingering),
                spec.affinitySeconds(),
                List.copyOf(hairpins));
    }

    /**
     * Returns the forwarding rules that send connections from peers, addressed to this node's gateway, to backends in the host network.
     */
    Map<Entry, Backend> hostPorts() {
        var ports = new HashMap<Entry, Backend>();
        for (var each : candidates) {
            if (around.self().equals(each.pod().node())
                    && !around.isOwnPod(each.address())
                    && around.route(around.self(), each.address()).way()
                            == EndpointLocality.Way.HERE) {
                var gateway = Cidr.gatewayFor(each.address(), around.ground().pods()).orElse(null);
                for (var port : spec.ports()) {
                    var protocol = Protocol.named(port.protocol());
                    int target = each.pod().target(port);
                    if (gateway != null && protocol != null && target != 0) {
                        ports.put(
                                new Entry(Kind.HOST_PORT, gateway, protocol, target),
                                new Backend(each.address(), target));
                    }
                }
            }
        }
        return ports;
    }
}
