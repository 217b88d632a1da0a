// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ServiceExposure;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.service.ServiceFrontend.Backend;
import io.selvedge.plan.service.ServiceFrontend.Kind;
import io.selvedge.plan.service.ServiceFrontend.MatchKey;
import io.selvedge.plan.service.ServiceFrontend.Protocol;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Computes the frontends and DNS endpoints of one Service on one node. */
public final class ServiceLoadBalancingPlanner {
  private final ServiceSpec spec;
  private final List<ServiceEndpointCandidate> candidates;
  private final ApiServerEndpoints access;
  private final EndpointReachabilitySnapshot locality;

  /**
   * Creates a planner for one Service.
   *
   * @param claims the reports about the Service's pods, by reporting node
   */
  ServiceLoadBalancingPlanner(
      ServiceSpec spec,
      Map<RecordSubjectId, List<LocalServicePods.Entry>> claims,
      EndpointReachabilitySnapshot locality) {
    this(spec, ServiceEndpointCandidate.of(spec, claims, locality), locality);
  }

  /** Creates a planner for a Service whose endpoints are not those in its specification. */
  ServiceLoadBalancingPlanner(
      ServiceSpec spec,
      List<ServiceEndpointCandidate> candidates,
      EndpointReachabilitySnapshot locality) {
    this.spec = spec;
    this.candidates = candidates;
    this.access = ApiServerEndpoints.of(spec, candidates, locality);
    this.locality = locality;
  }

  /** A frontend of the Service with the endpoints selected for it. */
  public record FrontendSelection(
      MatchKey entry, ServiceSpec.Port port, ServiceEndpointSelector selector) {}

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
   * Returns the endpoint selection for each frontend. A headless Service and a Service of another
   * proxy have no selections, and IP families that the node's pods do not use are skipped.
   * Frontends with the same eligible endpoints share one selector.
   */
  public List<FrontendSelection> selections() {
    var all = new ArrayList<FrontendSelection>();
    if (spec.options().otherProxy()) {
      return all;
    }
    for (var address : spec.clusterIps()) {
      var gateway = Cidr.gatewayFor(address, locality.baseConfig().pods()).orElse(null);
      var externals =
          spec.exposure().addresses().stream()
              .filter(each -> each.hasFamilyOf(address) && !locality.isReserved(each))
              .toList();
      var selectors = new HashMap<SelectionInputs, ServiceEndpointSelector>();
      for (var port : spec.ports()) {
        var protocol = Protocol.named(port.protocol());
        if (gateway == null || protocol == null) {
          continue;
        }
        var eligible = eligible(address.isV6(), port);
        var entries = new ArrayList<MatchKey>();
        entries.add(new MatchKey(Kind.CLUSTER_IP, address, protocol, port.port()));
        for (var kind : nodePorts(port)) {
          entries.add(new MatchKey(kind, gateway, protocol, port.nodePort()));
        }
        for (var external : externals) {
          if (!spec.exposure()
              .skipped()
              .contains(ServiceExposure.key(external, port.protocol(), port.port()))) {
            for (var kind : List.of(Kind.EXTERNAL_FROM_NODE, Kind.EXTERNAL)) {
              entries.add(new MatchKey(kind, external, protocol, port.port()));
            }
          }
        }
        for (var entry : entries) {
          var selector =
              selectors.computeIfAbsent(
                  new SelectionInputs(eligible, isLocal(entry.kind())), this::select);
          all.add(new FrontendSelection(entry, port, selector));
        }
      }
    }
    return all;
  }

  /**
   * The inputs of an endpoint selection.
   *
   * @param endpoints the indexes of the endpoints that have the right IP family and port
   * @param local whether only endpoints on this node may be selected
   */
  private record SelectionInputs(BitSet endpoints, boolean local) {}

  private BitSet eligible(boolean v6, ServiceSpec.Port port) {
    var eligible = new BitSet();
    for (int i = 0; i < access.candidates().size(); i++) {
      var each = access.candidates().get(i);
      eligible.set(i, each.address().isV6() == v6 && each.pod().target(port) != 0);
    }
    return eligible;
  }

  private ServiceEndpointSelector select(SelectionInputs inputs) {
    var eligible = inputs.endpoints().stream().mapToObj(access.candidates()::get).toList();
    return new ServiceEndpointSelector(spec, eligible, inputs.local(), locality);
  }

  private boolean isLocal(Kind kind) {
    return switch (kind) {
      case CLUSTER_IP, OTHER_PROXY -> spec.options().internalLocal();
      case EXTERNAL -> spec.options().externalLocal();
      case NODE_PORT, EXTERNAL_FROM_NODE -> false;
      case NODE_PORT_FROM_TUNNEL, NODE_PORT_EXTERNAL, HOST_PORT -> true;
    };
  }

  /**
   * Returns whether connections from this node to an external address are left to the network. That
   * is the case if the Service has a ready endpoint, but this node can use none. The load balancer
   * may still reach that endpoint, and the node is then a client like any other.
   */
  public static boolean isLeftToNetwork(FrontendSelection selection) {
    var all = selection.selector().evaluations();
    return selection.entry().kind() == Kind.EXTERNAL_FROM_NODE
        && all.stream().noneMatch(each -> each.verdict() == ServiceEndpointSelector.Verdict.CHOSEN)
        && all.stream().anyMatch(each -> isReady(each) || mayBeReady(each.candidate()));
  }

  /** Returns whether only the outage of its Node makes a pod appear as not ready. */
  private static boolean mayBeReady(ServiceEndpointCandidate candidate) {
    var attributes = candidate.pod().attributes();
    return candidate.claim() == null && attributes.unreadyByOutage() && !attributes.terminating();
  }

  private static boolean isReady(ServiceEndpointSelector.EvaluatedEndpoint each) {
    return each.candidate().pod().attributes().condition() == ServiceSpec.EndpointCondition.READY;
  }

  /**
   * The response to a load balancer's health checks of this node.
   *
   * @param service the Service, as {@code namespace/name}
   * @param localEndpoints the number of ready endpoints on this node; terminating endpoints are not
   *     counted, so that the load balancer drains the node
   */
  public record HealthCheckResponse(String service, int port, int localEndpoints) {}

  /** Returns the health check of the Service, or null if this node serves none. */
  public @Nullable HealthCheckResponse healthCheck() {
    int port = spec.exposure().healthCheckNodePort();
    if (port == 0
        || spec.options().otherProxy()
        || spec.clusterIps().isEmpty()
        || locality.baseConfig().reservedPorts().contains(port)) {
      return null;
    }
    long local =
        new ServiceEndpointSelector(spec, candidates, true, locality)
            .evaluations().stream()
                .filter(each ->
                    each.verdict() == ServiceEndpointSelector.Verdict.CHOSEN && isReady(each))
                .map(each ->
                    each.candidate().pod().name().isEmpty()
                        ? each.to().toString()
                        : each.candidate().pod().name())
                .distinct()
                .count();
    return new HealthCheckResponse(spec.id(), port, (int) local);
  }

  /** Returns the explanation of how this node reaches the API server, or null if none applies. */
  public @Nullable String relayNote() {
    return access.note();
  }

  /** Returns the parts of the Service that do not work on this node, each with its fix. */
  public List<Problem> warnings() {
    if (spec.options().otherProxy()) {
      return List.of();
    }
    var warnings = new ArrayList<>(Stream.ofNullable(access.warning()).toList());
    for (var port : spec.ports()) {
      if (hasReservedNodePort(port)) {
        warnings.add(reservedPortWarning("nodePort", port.nodePort()));
      }
    }
    int healthPort = spec.exposure().healthCheckNodePort();
    if (healthPort != 0 && locality.baseConfig().reservedPorts().contains(healthPort)) {
      warnings.add(reservedPortWarning("healthCheckNodePort", healthPort));
    }
    for (var address : spec.exposure().addresses()) {
      if (locality.isReserved(address)) {
        warnings.add(
            Problem.warning(
                "external address %s is not served because Selvedge uses it for the fabric or for DNS"
                    .formatted(address),
                "choose another address"));
      }
    }
    return warnings;
  }

  private static Problem reservedPortWarning(String field, int port) {
    return Problem.warning(
        "%s %d is not served because the node itself needs that port".formatted(field, port),
        "use a port from 30000 to 32767");
  }

  /**
   * Returns whether the port's NodePort is not served because the node itself listens on that port
   * number.
   */
  private boolean hasReservedNodePort(ServiceSpec.Port port) {
    return port.nodePort() != 0 && locality.baseConfig().reservedPorts().contains(port.nodePort());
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
    return spec.options().otherProxy()
        ? otherProxyFrontends()
        : selections().stream().filter(each -> !isLeftToNetwork(each)).map(this::frontend).toList();
  }

  private List<ServiceFrontend> otherProxyFrontends() {
    var all = new ArrayList<ServiceFrontend>();
    for (var address : spec.clusterIps()) {
      for (var port : spec.ports()) {
        var protocol = Protocol.named(port.protocol());
        if (protocol != null) {
          var entry = new MatchKey(Kind.OTHER_PROXY, address, protocol, port.port());
          all.add(new ServiceFrontend(spec.id(), entry, List.of(), List.of(), 0, List.of(), null));
        }
      }
    }
    return all;
  }

  /** Returns the only clients that may connect to a frontend, or null if all clients may. */
  private @Nullable List<Cidr> sources(MatchKey entry) {
    var exposure = spec.exposure();
    return entry.kind() != Kind.EXTERNAL
            || exposure.sourceRanges().isEmpty()
            || !exposure.loadBalancerIps().contains(entry.address())
        ? null
        : exposure.sourceRanges().stream()
            .filter(range -> range.hasFamilyOf(entry.address()))
            .toList();
  }

  private ServiceFrontend frontend(FrontendSelection selection) {
    var backends = new TreeSet<Backend>();
    var lingering = new TreeSet<Backend>();
    var hairpins = new TreeSet<IpAddress>();
    for (var each : selection.selector().evaluations()) {
      var backend = new Backend(each.to(), each.candidate().pod().target(selection.port()));
      if (each.verdict() == ServiceEndpointSelector.Verdict.CHOSEN) {
        backends.add(backend);
        var kind = selection.entry().kind();
        if ((kind == Kind.CLUSTER_IP || kind == Kind.EXTERNAL_FROM_NODE)
            && locality.isOwnPod(each.to())) {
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
        List.copyOf(hairpins),
        sources(selection.entry()));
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
          && !each.pod().attributes().has(ServiceSpec.EndpointFlag.LAN_DEVICE)
          && locality.route(locality.self(), each.address()).reach()
              == EndpointReachabilitySnapshot.Reachability.LOCAL) {
        var gateway = Cidr.gatewayFor(each.address(), locality.baseConfig().pods()).orElse(null);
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
