// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.explain.ConnectivityExplainer;
import io.selvedge.explain.PortSpan;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.TransportProtocol;
import io.selvedge.node.diagnostics.ConnectionEndLocator.Located;
import io.selvedge.node.diagnostics.DiagnosticsService.QueryException;
import io.selvedge.node.status.StatusRegistry.ViewAndPlan;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * Translates a connection to a Service into connections to its backends, because network policies
 * apply after that translation.
 *
 * @param port the port of the Service
 * @param backends the backends that the client's node may select, with their own ports
 */
record ServiceBackends(String name, PortSpan port, List<Backend> backends) {
    record Backend(Located server, PortSpan port) {}

    /**
     * Returns the backends that a client may be connected to.
     *
     * @throws QueryException if the Service has no such port or no such backend
     */
    static ServiceBackends of(
            ViewAndPlan state,
            ConnectionEndLocator locator,
            Located client,
            ServiceSpec service,
            ConnectionTarget target) {
        var port = port(service, target);
        var protocol = TransportProtocol.valueOf(port.protocol());
        var clusterIp = ConnectivityExplainer.address(target.server());
        var backends = new LinkedHashSet<Backend>();
        for (var pod : service.pods()) {
            var traits = pod.traits();
            int number = isUntranslated(service, target) ? port.port() : pod.target(port);
            var server =
                    number == 0
                                    || (traits.condition() == ServiceSpec.Condition.UNREADY
                                            && !traits.unreadyByOutage())
                            ? null
                            : locator.backend(service.namespace(), pod);
            if (server == null || !mayReach(state, client, server)) {
                continue;
            }
            // A cluster IP leads only to the addresses of its own IP family.
            var addresses =
                    server.addresses().stream()
                            .filter(each -> clusterIp == null || each.isV6() == clusterIp.isV6())
                            .filter(each ->
                                    client.addresses().stream()
                                            .anyMatch(own -> own.isV6() == each.isV6()))
                            .toList();
            if (!addresses.isEmpty()) {
                backends.add(
                        new Backend(
                                new Located(server.name(), server.node(), server.pod(), addresses),
                                new PortSpan(protocol, number, number)));
            }
        }
        if (backends.isEmpty()) {
            throw new QueryException(
                    404,
                    "Service %s has no ready backend that %s can reach; for details, run: selvedge service %s"
                            .formatted(service.id(), client.name(), service.id()));
        }
        return new ServiceBackends(
                service.id(),
                new PortSpan(protocol, port.port(), port.port()),
                List.copyOf(backends));
    }

    /** Returns whether the target is a port number of a headless Service, and so of its pods. */
    private static boolean isUntranslated(ServiceSpec service, ConnectionTarget target) {
        return service.clusterIps().isEmpty() && !target.port().isEmpty() && !target.hasNamedPort();
    }

    private static ServiceSpec.Port port(ServiceSpec service, ConnectionTarget target) {
        var protocol = Objects.requireNonNullElse(target.protocol(), TransportProtocol.TCP).name();
        if (target.port().isEmpty() && service.ports().size() == 1) {
            return service.ports().first();
        }
        if (isUntranslated(service, target)) {
            int number = Integer.parseInt(target.port());
            return new ServiceSpec.Port("", protocol, number, number, 0);
        }
        for (var port : service.ports()) {
            boolean sameProtocol = port.protocol().equals(protocol);
            if (target.hasNamedPort()
                    ? port.name().equals(target.port())
                            && (sameProtocol || target.protocol() == null)
                    : String.valueOf(port.port()).equals(target.port()) && sameProtocol) {
                return port;
            }
        }
        throw new QueryException(
                400,
                "specify one of the ports of Service %s with --port: %s"
                        .formatted(
                                service.id(),
                                service.ports().stream()
                                        .map(port -> port.port() + "/" + port.protocol())
                                        .collect(Collectors.joining(", "))));
    }

    /** Returns whether the Communities allow traffic between the nodes of two ends. */
    private static boolean mayReach(ViewAndPlan state, Located client, Located server) {
        return client.node() == null
                || server.node() == null
                || DiagnosticsService.grant(state, client.node())
                        .mayReach(DiagnosticsService.grant(state, server.node()));
    }
}
