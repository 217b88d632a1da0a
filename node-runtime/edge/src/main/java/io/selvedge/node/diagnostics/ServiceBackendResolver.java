// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.explain.ConnectivityExplainer;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.TextFormatting;
import io.selvedge.model.TransportProtocol;
import io.selvedge.node.diagnostics.ConnectionEndpointResolver.LocatedEnd;
import io.selvedge.node.status.NodeStatusRegistry.ViewAndPlan;
import io.selvedge.plan.policy.PolicyPortEquivalenceClass;
import io.selvedge.plan.service.NodeDnsServerAddresses;
import io.selvedge.plan.service.ServiceFrontend;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Translates a connection to a Service into connections to its backends, because network policies
 * apply after that translation.
 *
 * @param port the port of the Service
 * @param backends the backends that the client's node may select, with their own ports
 * @param nodePort the connection to the Service's NodePort; null for any other address
 */
record ServiceBackendResolver(
    String name,
    PolicyPortEquivalenceClass port,
    List<Backend> backends,
    @Nullable ConnectionPolicyQuery nodePort) {
  /**
   * A backend of the Service.
   *
   * @param isReady false if Kubernetes has lost contact with its node, which may still be reachable
   */
  record Backend(LocatedEnd server, PolicyPortEquivalenceClass port, boolean isReady) {}

  /**
   * Returns the backends to which a node sends connections now. If the node has chosen none or is
   * not known to, returns the ready backends, and otherwise all, so that their paths are explained.
   */
  List<Backend> usable(List<ServiceEndpointsReply.PortEndpoints> choices) {
    var chosen =
        choices.stream()
            .filter(each -> each.at().startsWith("NodePort") == (nodePort != null))
            .flatMap(each -> each.endpoints().stream())
            .filter(each -> each.verdict().equals("chosen"))
            .map(EndpointSelectionVerdict::address)
            .collect(Collectors.toSet());
    Predicate<Backend> isChosen =
        each ->
            each.server().addresses().stream()
                .anyMatch(address ->
                    chosen.contains(
                        new ServiceFrontend.Backend(address, each.port().first()).toString()));
    // A reply with this many endpoints is truncated.
    return Stream.<Predicate<Backend>>of(
            isChosen.and(_ -> chosen.size() < ServiceDiagnostics.ENDPOINTS_MAX), Backend::isReady)
        .map(filter -> backends.stream().filter(filter).toList())
        .filter(some -> !some.isEmpty())
        .findFirst()
        .orElse(backends);
  }

  /**
   * Returns the backends behind a target, or null if the target is no address of a Service.
   *
   * @throws QueryException if the Service has no such port or no such backend
   */
  static @Nullable ServiceBackendResolver find(
      ConnectionEndpointResolver locator, LocatedEnd client, ConnectivityQueryDestination target) {
    var named = locator.service(target.server());
    if (named != null) {
      return of(locator, client, named, port(named, target), target, null);
    }
    if (target.port().isEmpty() || target.hasNamedPort()) {
      return null;
    }
    var server = locator.locate(target.server());
    if (server.pod() != null || server.addresses().isEmpty()) {
      return null;
    }
    var address = server.addresses().getFirst();
    int number = Integer.parseInt(target.port());
    var protocol = Objects.requireNonNullElse(target.protocol(), TransportProtocol.TCP);
    var external =
        locator.findService(each ->
            each.exposure().addresses().contains(address)
                && hasPort(each, protocol, port -> port.port() == number));
    if (external != null) {
      if (client.node() == null && client.pod() == null) {
        throw new QueryException(
            400,
            "the result for Service %s depends on the node that receives the connection: give that node and the Service's NodePort"
                .formatted(external.id()));
      }
      return of(locator, client, external, port(external, target), target, null);
    }
    var state = locator.state();
    if (number == CloudPodNetworkSettings.API_RELAY_PORT
        && server.node() != null
        && DiagnosticsService.grant(state, server.node()).isConnector()
        && isOnEdge(state, client)
        && !locator.cloud().apiServers().isEmpty()) {
      return find(
          locator,
          client,
          new ConnectivityQueryDestination("service/" + ServiceSpec.API_SERVER, "", null));
    }
    Predicate<ServiceSpec.Port> isNodePort =
        port -> port.nodePort() == number && port.protocol().equals(protocol.name());
    var service = locator.findService(each -> hasPort(each, protocol, isNodePort));
    var node = service == null || server.node() != null ? server.node() : locator.nodeWith(address);
    if (service == null || node == null) {
      return null;
    }
    var entry =
        new ConnectionPolicyQuery(
            client,
            new LocatedEnd(server.name(), node, null, server.addresses()),
            new PolicyPortEquivalenceClass(protocol, number, number),
            "");
    return entry.addresses().isEmpty()
        ? null
        : of(
            locator,
            client,
            service,
            service.ports().stream().filter(isNodePort).findFirst().orElseThrow(),
            target,
            entry);
  }

  private static boolean hasPort(
      ServiceSpec service, TransportProtocol protocol, Predicate<ServiceSpec.Port> matches) {
    return service.ports().stream()
        .filter(port -> port.protocol().equals(protocol.name()))
        .anyMatch(matches);
  }

  private static boolean isOnEdge(ViewAndPlan state, LocatedEnd client) {
    return client.node() != null && DiagnosticsService.grant(state, client.node()).isEdge();
  }

  /** Returns the endpoints of a Service, which for a derived Service are those of its exports. */
  private static Collection<ServiceSpec.Pod> endpoints(
      ConnectionEndpointResolver locator, ServiceSpec service) {
    var facts =
        DerivedServiceNames.isDerived(service.name())
            ? locator.statusRegistry().serviceInputs()
            : null;
    var table = facts == null ? null : facts.frontendTable();
    var planner = table == null ? null : table.planner(service.id());
    return planner == null
        ? service.pods()
        : planner.dnsEndpoints(false).stream()
            .map(each ->
                new ServiceSpec.Pod(
                    null, "", each.candidate().address(), each.candidate().pod().attributes()))
            .toList();
  }

  /** Returns the backends that a client may be connected to. */
  private static ServiceBackendResolver of(
      ConnectionEndpointResolver locator,
      LocatedEnd client,
      ServiceSpec service,
      ServiceSpec.Port port,
      ConnectivityQueryDestination target,
      @Nullable ConnectionPolicyQuery nodePort) {
    var state = locator.state();
    var protocol = TransportProtocol.valueOf(port.protocol());
    var clusterIp = ConnectivityExplainer.address(target.server());
    var backends = new LinkedHashSet<Backend>();
    var facts = locator.statusRegistry().serviceInputs();
    var frontend = new PolicyPortEquivalenceClass(protocol, port.port(), port.port());
    if (port.port() == 53
        && facts != null
        && isOnEdge(state, client)
        && !Collections.disjoint(
            service.clusterIps(),
            NodeDnsServerAddresses.of(facts, List.of(LocalPolicyExplainer.NODE_DNS))
                .clusterIps())) {
      var dns =
          new LocatedEnd(
              "the node's DNS server", client.node(), null, List.of(LocalPolicyExplainer.NODE_DNS));
      return new ServiceBackendResolver(
          service.id(), frontend, List.of(new Backend(dns, frontend, true)), null);
    }
    var entry = nodePort == null ? null : nodePort.server().node();
    boolean onlyAtEntry =
        nodePort != null
            && !Objects.equals(client.node(), entry)
            && (service.options().externalLocal() || nodePort.usesTunnel(locator));
    for (var pod : endpoints(locator, service)) {
      var attributes = pod.attributes();
      int number = isUntranslated(service, target) ? port.port() : pod.target(port);
      var server =
          number == 0
                  || (attributes.condition() == ServiceSpec.EndpointCondition.UNREADY
                      && !attributes.unreadyByOutage())
              ? null
              : locator.backend(service.namespace(), pod);
      if (server == null
          || (onlyAtEntry && !Objects.equals(entry, server.node()))
          || !mayReach(state, nodePort == null ? client : nodePort.server(), server)) {
        continue;
      }
      // A cluster IP leads only to the addresses of its own IP family.
      var addresses =
          server.addresses().stream()
              .filter(each -> clusterIp == null || each.hasFamilyOf(clusterIp))
              .filter(each -> client.addresses().stream().anyMatch(each::hasFamilyOf))
              .toList();
      if (!addresses.isEmpty()) {
        backends.add(
            new Backend(
                new LocatedEnd(server.name(), server.node(), server.pod(), addresses),
                new PolicyPortEquivalenceClass(protocol, number, number),
                !attributes.unreadyByOutage()));
      }
    }
    if (backends.isEmpty()) {
      throw new QueryException(
          404,
          "Service %s has no ready backend that %s can reach; for details, run: selvedge service %s"
              .formatted(service.id(), client.name(), service.id()));
    }
    return new ServiceBackendResolver(service.id(), frontend, List.copyOf(backends), nodePort);
  }

  /** Returns whether the target is a port number of a headless Service, and so of its pods. */
  private static boolean isUntranslated(ServiceSpec service, ConnectivityQueryDestination target) {
    return service.clusterIps().isEmpty() && !target.port().isEmpty() && !target.hasNamedPort();
  }

  private static ServiceSpec.Port port(ServiceSpec service, ConnectivityQueryDestination target) {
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
          ? port.name().equals(target.port()) && (sameProtocol || target.protocol() == null)
          : String.valueOf(port.port()).equals(target.port()) && sameProtocol) {
        return port;
      }
    }
    throw new QueryException(
        400,
        "specify one of the ports of Service %s with --port: %s"
            .formatted(
                service.id(),
                TextFormatting.join(
                    ", ", service.ports(), port -> port.port() + "/" + port.protocol())));
  }

  /** Returns whether the Communities allow traffic between the nodes of two ends. */
  private static boolean mayReach(ViewAndPlan state, LocatedEnd client, LocatedEnd server) {
    return client.node() == null
        || server.node() == null
        || DiagnosticsService.grant(state, client.node())
            .mayReach(DiagnosticsService.grant(state, server.node()));
  }
}
