// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.explain.ConnectivityExplainer;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ServiceSpec;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.NodeStatusRegistry.ViewAndPlan;
import io.selvedge.node.status.PolicyEnforcementState;
import io.selvedge.plan.policy.PodByAddressResolver;
import io.selvedge.plan.policy.PolicyPodAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the pod, node or address that a user names as one end of a connection. */
record ConnectionEndpointResolver(
    NodeStatusRegistry statusRegistry,
    ViewAndPlan state,
    NodeNameResolver nodeResolver,
    PodByAddressResolver pods) {
  /**
   * One end of a connection.
   *
   * @param node null outside this cluster, and for a cloud pod whose node is not known here
   * @param pod null unless the end is a pod of this cluster
   * @param addresses empty for a node of another cluster
   */
  record LocatedEnd(
      String name,
      @Nullable RecordSubjectId node,
      @Nullable PolicyPodAttributes pod,
      List<IpAddress> addresses) {}

  /** Returns whether the text has the form {@code namespace/name} and is not a node's subject. */
  static boolean isPodName(ViewAndPlan state, String text) {
    return text.contains("/") && ConnectivityExplainer.find(state.view(), text) == null;
  }

  /**
   * Returns the end that the text refers to.
   *
   * @throws QueryException if there is no such pod or node, or if the text refers to a Service
   */
  LocatedEnd locate(String text) {
    var address = ConnectivityExplainer.address(text);
    if (address != null) {
      return at(address);
    }
    if (isPodName(state, text)) {
      return pod(text);
    }
    if (nodeResolver.remote(state, text) != null) {
      return new LocatedEnd(text, null, null, List.of());
    }
    return host(nodeResolver.node(state, text));
  }

  /** Returns a client. A host uses its gateway address in tunnels, whichever address names it. */
  LocatedEnd client(String text) {
    var client = locate(text);
    var node =
        client.pod() == null && client.node() == null && !client.addresses().isEmpty()
            ? nodeWith(client.addresses().getFirst())
            : null;
    return node == null ? client : host(node);
  }

  /**
   * Returns the node that has an underlay address, or null.
   *
   * @throws QueryException if several nodes have the address
   */
  @Nullable RecordSubjectId nodeWith(IpAddress address) {
    var nodes =
        state.view().grants().keySet().stream()
            .filter(node -> underlay(node).addresses().contains(address))
            .toList();
    if (nodes.size() > 1) {
      throw new QueryException(
          400,
          "%d nodes have the address %s: give the name of the node"
              .formatted(nodes.size(), address));
    }
    return nodes.isEmpty() ? null : nodes.getFirst();
  }

  /** Returns a node with the addresses that it has outside the fabric. */
  LocatedEnd underlay(RecordSubjectId node) {
    var grant = DiagnosticsService.grant(state, node);
    var addresses = new ArrayList<>(grant.access().addresses());
    var gateways = host(node).addresses();
    cloud()
        .hosts()
        .forEach((address, gateway) -> {
          if (gateways.contains(gateway)) {
            addresses.add(address);
          }
        });
    Stream.ofNullable(state.view().endpoint(node))
        .forEach(endpoint -> addresses.addAll(endpoint.payload().addresses()));
    return new LocatedEnd(grant.name(), node, null, addresses);
  }

  /** Returns the host to whose gateway address a pod's packets for an address are sent, or null. */
  @Nullable LocatedEnd translatedHost(LocatedEnd client, IpAddress address) {
    if (client.pod() == null) {
      return null;
    }
    if (client.node() != null && DiagnosticsService.grant(state, client.node()).isEdge()) {
      var gateway = cloud().hosts().get(address);
      return gateway == null ? null : at(gateway);
    }
    return state.view().grants().entrySet().stream()
        .filter(each ->
            each.getValue().payload().isEdge()
                && each.getValue().payload().access().addresses().contains(address))
        .map(each -> host(each.getKey()))
        .findFirst()
        .orElse(null);
  }

  /** Returns whether a CNI plugin other than Selvedge enforces the policies of a pod. */
  boolean usesForeignCni(LocatedEnd pod) {
    return pod.node() == null
        ? cloud().cni() != CloudPodNetworkSettings.Cni.SELVEDGE
        : cloud().usesForeignCni(DiagnosticsService.grant(state, pod.node()));
  }

  /** Returns the first Service that matches, by a linear search. */
  @Nullable ServiceSpec findService(Predicate<ServiceSpec> matches) {
    var services = statusRegistry.serviceState().services();
    return services
        .names()
        .flatMap(name -> Stream.ofNullable(services.get(name)))
        .map(service -> service.spec())
        .filter(matches)
        .findFirst()
        .orElse(null);
  }

  /** Returns a node with the addresses that it has in the fabric. */
  LocatedEnd host(RecordSubjectId node) {
    var grant = DiagnosticsService.grant(state, node);
    return new LocatedEnd(
        grant.name(),
        node,
        null,
        Stream.concat(
                grant.podCidrs().stream().map(Cidr::gateway), Stream.of(grant.fabricAddress()))
            .toList());
  }

  /** Returns whether the text is an address in the Service CIDRs. */
  static boolean isServiceAddress(ViewAndPlan state, String text) {
    var address = ConnectivityExplainer.address(text);
    var settings = state.view().fabricSettings();
    return address != null && settings != null && address.isWithin(settings.serviceCidrs());
  }

  /**
   * Returns the Service that the text refers to, or null if it refers to something else. A pod
   * takes precedence over a Service of the same name, unless the text has the prefix {@code
   * service/}.
   *
   * @throws QueryException if the text can only refer to a Service, and there is none
   */
  @Nullable ServiceSpec service(String text) {
    var services = statusRegistry.serviceState().services();
    var id = text.replaceFirst("^(service|svc)/(?=.+/)", "");
    Stream<String> names;
    boolean required = true;
    if (isServiceAddress(state, text)) {
      names = services.candidatesAt(IpAddress.parse(text)).stream();
    } else if (!id.equals(text)) {
      names = Stream.of(id);
    } else if (isPodName(state, id) && !isKnownPod(id)) {
      names = Stream.of(id);
      required = false;
    } else {
      return null;
    }
    var address = ConnectivityExplainer.address(text);
    var found =
        names
            .flatMap(name -> Stream.ofNullable(services.get(name)))
            .map(service -> service.spec())
            .filter(spec -> address == null || spec.clusterIps().contains(address))
            .findFirst();
    if (found.isEmpty() && required) {
      throw new QueryException(
          404, "Service '%s' not found: check its name or cluster IP".formatted(id));
    }
    return found.orElse(null);
  }

  /**
   * Returns a backend of a Service, or null if it has no address or if its node is not known here.
   * The address that the pod's node reports takes precedence over the listed address.
   */
  @Nullable LocatedEnd backend(String namespace, ServiceSpec.Pod pod) {
    var id = namespace + "/" + pod.name();
    var address = pod.address();
    try {
      if (!pod.name().isEmpty()) {
        return pod(id);
      }
      return address == null ? null : at(address);
    } catch (QueryException unknown) {
      return null;
    }
  }

  private boolean isKnownPod(String id) {
    return !pods.addressesOf(id).isEmpty()
        || !reportedAddresses(id).isEmpty()
        || declared(each -> each.id().equals(id)).isPresent();
  }

  private boolean isInPodNetwork(IpAddress address) {
    var settings = state.view().fabricSettings();
    return settings != null && address.isWithin(settings.clusterCidrs());
  }

  CloudPodNetworkSettings cloud() {
    return state.view().cloud();
  }

  private LocatedEnd at(IpAddress address) {
    var text = address.toString();
    var node = ConnectivityExplainer.find(state.view(), text);
    var settings = state.view().fabricSettings();
    if (node == null && settings != null && !address.isWithin(cloud().pods())) {
      if (address.isWithin(settings.serviceCidrs())) {
        throw notAPod(text);
      }
      if (address.isWithin(settings.clusterCidrs()) && nodeResolver.remote(state, text) == null) {
        node = nodeResolver.node(state, text);
      }
    }
    var pod = pods.end(address).pod();
    var grant = node == null ? null : DiagnosticsService.grant(state, node);
    boolean foreign =
        grant == null
            ? address.isWithin(cloud().pods())
            : cloud().usesForeignCni(grant)
                && !grant.fabricAddress().equals(address)
                && grant.podCidrs().stream().noneMatch(cidr -> cidr.gateway().equals(address));
    if (foreign && (pod == null || pod.name().isEmpty())) {
      pod =
          declared(each -> each.addresses().contains(address))
              .map(LocatedEnd::pod)
              .orElse(PolicyPodAttributes.UNKNOWN);
    }
    return new LocatedEnd(
        pod == null || pod.name().isEmpty() ? text : pod.id(), node, pod, List.of(address));
  }

  private LocatedEnd pod(String id) {
    var addresses = pods.addressesOf(id);
    if (addresses.isEmpty()) {
      addresses = reportedAddresses(id);
    }
    var declared = declared(each -> each.id().equals(id));
    if (addresses.isEmpty() && declared.isPresent() && !isAttached(declared.get().node())) {
      addresses = declared.get().addresses();
    }
    if (addresses.isEmpty()) {
      throw notFound(id, declared.isPresent());
    }
    var found = at(addresses.getFirst());
    if (found.pod() == null && !isInPodNetwork(addresses.getFirst())) {
      // A Service also lists pods in the host network, to which policies do not apply.
      return found;
    }
    var parts = id.split("/", 2);
    var pod =
        found.pod() != null && found.pod().id().equals(id)
            ? found.pod()
            : declared
                .map(LocatedEnd::pod)
                .orElseGet(() -> new PolicyPodAttributes(parts[0], parts[1], null, null));
    return new LocatedEnd(id, found.node(), pod, addresses);
  }

  private boolean isAttached(@Nullable RecordSubjectId node) {
    return node != null && statusRegistry.policyState().policies().podAddresses().containsKey(node);
  }

  /**
   * Returns the addresses of a pod without an identity: an undeclared pod that its node reports, or
   * a cloud pod that only a Service lists.
   */
  private List<IpAddress> reportedAddresses(String id) {
    var addresses = new ArrayList<IpAddress>();
    var policies = statusRegistry.policyState().policies();
    if (policies.nodePods().values().stream().anyMatch(each -> each.pods().containsKey(id))) {
      return addresses;
    }
    policies
        .podAddresses()
        .forEach((node, reported) -> {
          var grant = state.view().grant(node);
          reported.entries().stream()
              .filter(entry -> grant != null && entry.pod().equals(id))
              .flatMap(entry -> entry.addresses().stream())
              .filter(each -> each.isWithin(DiagnosticsService.grant(state, node).podCidrs()))
              .forEach(addresses::add);
        });
    if (!addresses.isEmpty()) {
      return addresses;
    }
    var services = statusRegistry.serviceState().services();
    var parts = id.split("/", 2);
    return services
        .namesWithPrefix(parts[0] + "/")
        .flatMap(name -> Stream.ofNullable(services.get(name)))
        .flatMap(service -> service.spec().pods().stream())
        .filter(pod -> pod.name().equals(parts[1]))
        .flatMap(pod -> Stream.ofNullable(pod.address()))
        .distinct()
        .toList();
  }

  /** Searches the intent, which only a node with the authority has, and then the records. */
  private Optional<LocatedEnd> declared(Predicate<PodIdentity> matches) {
    var intent = statusRegistry.intent();
    var found = new ArrayList<LocatedEnd>();
    if (intent != null) {
      intent
          .policies()
          .podsByNode()
          .forEach((node, listed) ->
              listed.values().stream()
                  .filter(matches)
                  .forEach(pod ->
                      found.add(located(ConnectivityExplainer.find(state.view(), node), pod))));
    }
    var policies = statusRegistry.policyState().policies();
    policies
        .nodePods()
        .forEach((node, listed) ->
            listed.pods().values().stream()
                .filter(matches)
                .forEach(pod -> found.add(located(node, pod))));
    var snapshot = policies.snapshot();
    if (snapshot != null) {
      snapshot.cloudPods().values().stream()
          .filter(matches)
          .forEach(pod -> found.add(located(null, pod)));
    }
    return found.stream().findFirst();
  }

  private static LocatedEnd located(@Nullable RecordSubjectId node, PodIdentity pod) {
    return new LocatedEnd(pod.id(), node, PolicyPodAttributes.of(pod), pod.addresses());
  }

  private QueryException notFound(String id, boolean declared) {
    if (declared) {
      return new QueryException(
          404, "pod %s has no address: check that it is running".formatted(id));
    }
    if (statusRegistry.serviceState().services().get(id) != null) {
      return notAPod(id);
    }
    var mode = statusRegistry.policyState().mode();
    return new QueryException(
        404,
        "pod '%s' not found%s"
            .formatted(
                id,
                statusRegistry.intent() != null
                    ? ": check its namespace and name; for a pod in the host"
                        + " network, name its node"
                    : ("%s: check its namespace and name, give its address, or run"
                            + " the command on a cloud node, which knows all pods")
                        .formatted(
                            mode == PolicyEnforcementState.Mode.ENFORCING
                                ? " on this node"
                                : " (" + mode.description() + ")")));
  }

  private static QueryException notAPod(String text) {
    return new QueryException(
        400,
        "%s is a Service, which can only be the server: name the client's pod".formatted(text));
  }
}
