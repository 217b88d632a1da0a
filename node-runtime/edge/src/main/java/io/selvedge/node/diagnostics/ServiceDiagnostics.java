// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.model.EnumNames.kebab;

import io.selvedge.model.DidYouMean;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.PeerLatencies;
import io.selvedge.model.Problem;
import io.selvedge.model.ServiceSpec;
import io.selvedge.node.services.ServiceController;
import io.selvedge.node.status.DnsServerState;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.plan.service.FlapDampedLinkState;
import io.selvedge.plan.service.NodeDnsServerAddresses;
import io.selvedge.plan.service.ServiceEndpointCandidate;
import io.selvedge.plan.service.ServiceEndpointSelector;
import io.selvedge.plan.service.ServiceEndpointSelector.EvaluatedEndpoint;
import io.selvedge.plan.service.ServiceFrontend;
import io.selvedge.plan.service.ServiceFrontendPlanner;
import io.selvedge.plan.service.ServiceLoadBalancingPlanner;
import io.selvedge.replication.service.GlobalService;
import io.selvedge.replication.service.ImportedServices;
import io.selvedge.replication.trust.TrustedFabricView;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Explains to which endpoints a node sends the connections to a service. */
final class ServiceDiagnostics {
  /**
   * The maximum number of endpoints in a response, which bounds its size. The selected endpoints
   * are listed first.
   */
  static final int ENDPOINTS_MAX = 100;

  /** The maximum number of addresses and ports in a response. */
  private static final int PORTS_MAX = 40;

  /** The maximum number of notes of one kind in a response. */
  static final int NOTES_MAX = 10;

  private final TrustedFabricView view;
  private final boolean hasKubeProxy;
  private int remaining = ENDPOINTS_MAX;

  private ServiceDiagnostics(TrustedFabricView view, boolean hasKubeProxy) {
    this.hasKubeProxy = hasKubeProxy;
    this.view = view;
  }

  /**
   * Returns the {@code namespace/name} of the service that a user refers to.
   *
   * @throws QueryException if the name is unknown or ambiguous; the message suggests alternatives
   */
  static String findService(NodeStatusRegistry.ServiceRuleInputs state, String text) {
    var inputs = state.inputs();
    var ids =
        ImmutableCopies.union(
            state.services().names().toList(),
            inputs == null
                ? Set.of()
                : new ImportedServices(inputs.view(), inputs.exports()).names());
    var named =
        ids.stream().filter(id -> id.equals(text) || id.endsWith("/" + text)).sorted().toList();
    if (named.size() == 1) {
      return named.getFirst();
    }
    if (!named.isEmpty()) {
      throw new QueryException(
          400,
          ("service %s exists in several namespaces: specify the" + " namespace, as in %s")
              .formatted(text, named.getFirst()));
    }
    var similar =
        DidYouMean.suggestions(
            text,
            ids.stream()
                .map(id -> text.contains("/") ? id : id.substring(id.indexOf('/') + 1))
                .distinct()
                .toList());
    throw new QueryException(
        404,
        "service '%s' not found on this node%s"
            .formatted(
                text,
                similar.isEmpty()
                    ? ": run 'selvedge status' to check the node"
                    : "; " + DidYouMean.question(similar)));
  }

  static ServiceEndpointsReply local(
      NodeStatusRegistry statusRegistry, TrustedFabricView view, String node, String service) {
    var serving = statusRegistry.serviceState();
    var trusted = serving.services().get(service);
    var locality = serving.locality();
    var planner =
        locality == null
            ? null
            : new ServiceFrontendPlanner(serving.services(), locality).planner(service);
    var notes = new ArrayList<String>();
    Stream.of(ServiceController.COMPONENT, ServiceController.PROXY_WARNING)
        .flatMap(code -> Stream.ofNullable(statusRegistry.problems().get(code)))
        .forEach(problem -> notes.add(problem.toString()));
    var ports = new ArrayList<ServiceEndpointsReply.PortEndpoints>();
    var inputs = serving.inputs();
    var imported =
        ServiceImportDiagnostics.of(inputs, service, trusted == null ? null : trusted.spec());
    if (trusted == null) {
      notes.add(
          imported != null && imported.hasRemoteExporter()
              ? "the service exists only in other clusters"
              : "the node has not received this service yet");
    } else if (planner == null) {
      notes.add(
          "the node has no service rules: another CNI plugin manages its"
              + " pods, and kube-proxy handles their services");
    } else {
      var diagnostics =
          new ServiceDiagnostics(
              view, statusRegistry.problems().get(ServiceController.PROXY_WARNING) != null);
      var all = planner.selections().stream().filter(ServiceDiagnostics::isShown).toList();
      var shown = all.size() <= PORTS_MAX ? all : representatives(all);
      shown.forEach(each -> ports.add(diagnostics.port(each)));
      if (shown.size() < all.size()) {
        notes.add(
            "%d more combinations of address and port are not listed"
                .formatted(all.size() - shown.size()));
      }
      notes.addAll(notes(planner));
      if (service.equals(NodeDnsServerAddresses.KUBE_SYSTEM + "/" + NodeDnsServerAddresses.KUBE_DNS)
          && statusRegistry.dnsState() instanceof DnsServerState.Running) {
        notes.add(
            "on edges, and on any node while the service has no endpoints, the node's"
                + " own DNS server answers port 53, unless the Fabric sets"
                + " dns.redirectKubeDNS to false");
      }
      if (trusted.spec().pods().stream()
          .anyMatch(pod -> pod.name().isEmpty() && pod.address() == null)) {
        notes.add(
            "endpoints without an IP address (addressType: FQDN) are not used, as with"
                + " kube-proxy: list IP addresses, or use an ExternalName Service");
      }
      if (trusted.spec().options().otherProxy()) {
        notes.add(
            "the service is left to another proxy, because it has the label"
                + " service.kubernetes.io/service-proxy-name or"
                + " service.kubernetes.io/headless");
      } else if (ports.isEmpty()) {
        notes.add(
            trusted.spec().clusterIps().isEmpty()
                ? "the service is headless: it has DNS records, but" + " no cluster IP to translate"
                : "the service's addresses are of an IP family that"
                    + " this node's pods do not have");
      }
    }
    if (imported != null) {
      imported.addTo(ports, notes);
    }
    return new ServiceEndpointsReply(
        service,
        node,
        trusted == null ? "" : trusted.version().toString(),
        serving.podSource(),
        notes,
        ports);
  }

  /** Adds the endpoints that an edge has not received, because it may not reach their nodes. */
  static ServiceEndpointsReply withUnknownEndpoints(
      ServiceEndpointsReply reply, ServiceSpec service, TrustedFabricView view) {
    var client =
        view.nodeGrants()
            .filter(each -> each.isEdge() && each.name().equals(reply.from()))
            .findAny()
            .orElse(null);
    var unknown = new ArrayList<EndpointSelectionVerdict>();
    for (var pod : service.pods()) {
      var grant = pod.node() == null ? null : view.nodeGrant(pod.node());
      if (client != null
          && grant != null
          && grant.isEdge()
          && !grant.site().equals(client.site())
          && !grant.mayReach(client)) {
        unknown.add(
            new EndpointSelectionVerdict(
                pod.name(),
                grant.name(),
                "",
                String.valueOf(pod.address()),
                "not-allowed",
                "its node shares no Community with this node",
                null));
      }
    }
    var ports = new ArrayList<ServiceEndpointsReply.PortEndpoints>();
    for (var port : reply.ports()) {
      var missing = new ArrayList<EndpointSelectionVerdict>(port.more() > 0 ? List.of() : unknown);
      port.endpoints().forEach(listed -> missing.removeIf(each -> each.pod().equals(listed.pod())));
      var shown = missing.subList(0, Math.min(missing.size(), NOTES_MAX));
      ports.add(
          new ServiceEndpointsReply.PortEndpoints(
              port.at(),
              port.external(),
              port.rule(),
              port.more() + missing.size() - shown.size(),
              ImmutableCopies.concat(port.endpoints(), shown)));
    }
    return new ServiceEndpointsReply(
        reply.service(), reply.from(), reply.version(), reply.podSource(), reply.notes(), ports);
  }

  /** Describes the selections of a derived Service, with their own limit on the endpoints. */
  static List<ServiceEndpointsReply.PortEndpoints> ports(
      TrustedFabricView view, List<ServiceLoadBalancingPlanner.FrontendSelection> all) {
    return (all.size() <= PORTS_MAX ? all : representatives(all))
        .stream().map(new ServiceDiagnostics(view, false)::port).toList();
  }

  /** Returns the reason why an endpoint of another cluster is selected or not. */
  static String remoteReason(
      ServiceEndpointSelector.Verdict verdict, GlobalService.Exporter exporter) {
    return switch (verdict) {
      case CHOSEN ->
          "in cluster "
              + exporter.cluster()
              + switch (exporter.proximity()) {
                case ZONE -> ", which is in the same zone";
                case REGION -> ", which is in the same region";
                case CLUSTER, ALL -> "";
              };
      case NOT_ALLOWED -> "the endpoint shares no Community with this node";
      case NOT_LOCAL -> "in another cluster, and the traffic policy is Local";
      case DOWN ->
          "no connector that this node can use has a route to cluster " + exporter.cluster();
      case FLAPPING -> "the path to the connector is losing packets or has only just recovered";
      case DRAINING -> "the pod is terminating, or its cluster prefers other endpoints";
      case UNREADY -> "not ready according to cluster " + exporter.cluster();
      default -> "a nearer cluster has working endpoints";
    };
  }

  private static boolean isShown(ServiceLoadBalancingPlanner.FrontendSelection selection) {
    return selection.entry().kind() != ServiceFrontend.Kind.NODE_PORT_FROM_TUNNEL;
  }

  /**
   * Returns one port for each address and distinct selection of endpoints. Ports without a usable
   * endpoint come first, so that the limit does not hide them.
   */
  private static List<ServiceLoadBalancingPlanner.FrontendSelection> representatives(
      List<ServiceLoadBalancingPlanner.FrontendSelection> all) {
    var seen = new HashSet<List<Object>>();
    return all.stream()
        .filter(
            each -> seen.add(List.of(each.entry().kind(), each.entry().address(), each.selector())))
        .sorted(
            Comparator.comparing(each ->
                hasEndpoint(each) || each.entry().kind() != ServiceFrontend.Kind.CLUSTER_IP))
        .limit(PORTS_MAX)
        .toList();
  }

  private static boolean hasEndpoint(ServiceLoadBalancingPlanner.FrontendSelection selection) {
    var evaluations = selection.selector().evaluations();
    return !evaluations.isEmpty()
        && evaluations.getFirst().verdict() == ServiceEndpointSelector.Verdict.CHOSEN;
  }

  private static List<String> notes(ServiceLoadBalancingPlanner planner) {
    var exposure = planner.spec().exposure();
    var notes = new ArrayList<>(Stream.ofNullable(planner.relayNote()).toList());
    addList(notes, "external IPs", exposure.externalIps());
    addList(notes, "load balancer addresses", exposure.loadBalancerIps());
    addList(notes, "only these clients may use the load balancer", exposure.sourceRanges());
    addList(notes, "left to the load balancer (ipMode: Proxy)", exposure.proxyIps());
    var health = planner.healthCheck();
    if (health != null) {
      notes.add(
          "healthCheckNodePort %d reports %d ready endpoints on this node"
              .formatted(health.port(), health.localEndpoints()));
    }
    notes.addAll(exposure.notes());
    planner.warnings().stream().limit(NOTES_MAX).map(Problem::toString).forEach(notes::add);
    planner.spec().ports().stream()
        .filter(planner::isUnmatched)
        .limit(NOTES_MAX)
        .forEach(port ->
            notes.add(
                ("no EndpointSlice has a port named '%s': use the same port name"
                        + " as in the Service")
                    .formatted(port.name())));
    return notes;
  }

  private static void addList(List<String> notes, String title, Collection<?> values) {
    if (!values.isEmpty()) {
      notes.add(
          values.stream().map(String::valueOf).collect(Collectors.joining(", ", title + ": ", "")));
    }
  }

  private ServiceEndpointsReply.PortEndpoints port(
      ServiceLoadBalancingPlanner.FrontendSelection chosen) {
    var entry = chosen.entry();
    var evaluations = chosen.selector().evaluations();
    var shown = evaluations.subList(0, Math.min(evaluations.size(), Math.max(1, remaining)));
    remaining -= shown.size();
    boolean external =
        switch (entry.kind()) {
          case EXTERNAL, NODE_PORT_FROM_TUNNEL, NODE_PORT_EXTERNAL -> true;
          default -> false;
        };
    var at =
        switch (entry.kind()) {
          case CLUSTER_IP, HOST_PORT, OTHER_PROXY, EXTERNAL, EXTERNAL_FROM_NODE ->
              "%s/%s"
                  .formatted(
                      new ServiceFrontend.Backend(entry.address(), entry.port()), entry.protocol());
          case NODE_PORT, NODE_PORT_FROM_TUNNEL, NODE_PORT_EXTERNAL ->
              "NodePort %d/%s%s"
                  .formatted(
                      entry.port(), entry.protocol(), entry.address().isV6() ? " (IPv6)" : "");
        };
    boolean none = !hasEndpoint(chosen);
    var otherwise =
        ServiceLoadBalancingPlanner.isLeftToNetwork(chosen)
            ? "untranslated"
            : hasKubeProxy ? "kube-proxy" : "refused";
    return new ServiceEndpointsReply.PortEndpoints(
        external ? at + " from outside" : at,
        external,
        none ? otherwise : kebab(chosen.selector().rule()),
        evaluations.size() - shown.size(),
        shown.stream().map(each -> endpoint(each, chosen.port(), none)).toList());
  }

  private EndpointSelectionVerdict endpoint(
      EvaluatedEndpoint evaluation, ServiceSpec.Port port, boolean none) {
    var candidate = evaluation.candidate();
    return EndpointSelectionVerdict.of(
        view,
        candidate,
        new ServiceFrontend.Backend(candidate.address(), candidate.pod().target(port)),
        kebab(evaluation.verdict()),
        none && evaluation.verdict() == ServiceEndpointSelector.Verdict.NOT_NEAREST
            ? "outside the widest scope that selvedge.io/nearest allows (this"
                + " Service annotation limits how far away an endpoint may be)"
            : reason(evaluation),
        since(evaluation));
  }

  private static String reason(EvaluatedEndpoint evaluation) {
    var exporter = evaluation.candidate().exporter();
    if (exporter != null && exporter.isRemote()) {
      return remoteReason(evaluation.verdict(), exporter);
    }
    boolean claimed = evaluation.candidate().claim() != null;
    int millis = PeerLatencies.BASE_RTT_MILLIS << evaluation.link().distance();
    return switch (evaluation.verdict()) {
      case CHOSEN ->
          switch (evaluation.reach()) {
                case LOCAL -> "on this node";
                case TUNNEL -> "through a tunnel, round trip up to %d ms".formatted(millis);
                case UNDERLAY, NONE ->
                    "outside the fabric, unencrypted; sent along this host's"
                        + " own routes and not probed (for a device that only"
                        + " one site can reach, set nodeName)";
              }
              + (evaluation.candidate().pod().attributes().condition()
                      == ServiceSpec.EndpointCondition.DRAINING
                  ? "; the pod is terminating, but no ready endpoint is usable"
                  : claimed
                      ? "; ready according to its node, but not yet"
                          + " according to the Kubernetes API"
                      : evaluation.candidate().pod().attributes().unreadyByOutage()
                          ? "; the Kubernetes API lists the pod as not"
                              + " ready only because it lost contact"
                              + " with the node"
                          : "");
      case FAR ->
          ("the round trip takes up to %d ms, more than twice as long as" + " to other endpoints")
              .formatted(millis);
      default -> exclusionReason(evaluation.verdict(), evaluation.candidate());
    };
  }

  /** Returns the reason why an endpoint was not selected. */
  static String exclusionReason(
      ServiceEndpointSelector.Verdict verdict, ServiceEndpointCandidate candidate) {
    return switch (verdict) {
      case CHOSEN -> "nothing";
      case STALE ->
          "its node no longer runs this pod at this address; the Kubernetes API"
              + " is not up to date yet";
      case UNREADY ->
          candidate.claim() != null
              ? "not ready according to its node"
              : candidate.pod().attributes().unreadyByOutage()
                  ? "Kubernetes lost contact with its node, and this node cannot"
                      + " confirm that its node is running"
                  : "not ready according to the Kubernetes API";
      case NOT_ALLOWED ->
          candidate.pod().attributes().has(ServiceSpec.EndpointFlag.LAN_DEVICE)
              ? "a device on its node's LAN (not the Node's InternalIP), which only"
                  + " that site can reach: use a gateway pod (docs/how-to/devices.md), or remove"
                  + " nodeName if this host has its own route to the address"
              : "its node shares no Community with this node"
                  + (candidate.pod().name().isEmpty()
                      ? ", or the address is a ClusterIP, a fabric address or"
                          + " an unassigned pod address"
                      : "");
      case UNCONFIRMED ->
          "the pod's readiness is unconfirmed since Kubernetes lost contact with its"
              + " node, and ready endpoints are available";
      case NOT_LOCAL -> "on another node, and the traffic policy is Local";
      case DOWN -> "its node is unreachable: run 'selvedge why-not' for details";
      case DRAINING -> "the pod is terminating";
      case UNENCRYPTED ->
          "the endpoint is outside the fabric, and endpoints inside the fabric are" + " available";
      case FLAPPING -> "the path to its node is losing packets or has only just recovered";
      case FAR, NOT_NEAREST -> "not among the nearest endpoints";
    };
  }

  /**
   * Returns the time since which a service endpoint has been selected or excluded for its current
   * reason. Returns null if the reason comes from the Kubernetes API, whose change times are only
   * in the audit log.
   */
  private static @Nullable Instant since(EvaluatedEndpoint evaluation) {
    var claim = evaluation.candidate().claim();
    boolean ofLink =
        switch (evaluation.verdict()) {
          case DOWN, FLAPPING, FAR -> true;
          case CHOSEN -> claim == null;
          default -> false;
        };
    if (ofLink
        && !evaluation.candidate().isRemote()
        && !evaluation.link().equals(FlapDampedLinkState.STABLE)) {
      return Instant.now().minusMillis(MonotonicClock.nowMillis() - evaluation.link().since());
    }
    return claim == null ? null : Instant.ofEpochSecond(claim.since());
  }
}
