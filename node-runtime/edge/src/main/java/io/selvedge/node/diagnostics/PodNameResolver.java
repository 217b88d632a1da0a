// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.explain.ConnectivityExplainer;
import io.selvedge.explain.CrossClusterAddressResolver;
import io.selvedge.model.IpAddress;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.NodeStatusRegistry.ViewAndPlan;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Lists the pods that a node knows, and completes the names that users give for them. */
record PodNameResolver(NodeStatusRegistry statusRegistry, ViewAndPlan state) {
  private static final String DEFAULT_NAMESPACE = "default/";

  /**
   * A pod of this cluster.
   *
   * @param node the name of the pod's node, or an empty string if it is unknown
   */
  private record KnownPod(String node, List<IpAddress> addresses) {}

  /** Lists all pods that this node knows. */
  PodsReply list() {
    var pods = new ArrayList<PodsReply.Pod>();
    find(_ -> true)
        .forEach(
            (id, pod) -> pods.add(new PodsReply.Pod(id, pod.node(), List.copyOf(pod.addresses()))));
    return new PodsReply(pods);
  }

  /**
   * Returns the full form of a name: {@code NAMESPACE/NAME} for a pod, {@code
   * service/NAMESPACE/NAME} for a Service, and the plain name for a node. For a name without a
   * namespace, a node takes precedence over a pod, and a pod over a Service. The address of a pod
   * gets the form that works in this cluster. Other text is returned unchanged.
   *
   * @throws QueryException if the name is ambiguous
   */
  String complete(String text) {
    var address = localAddress(text);
    if (address != null || isNode(text)) {
      return address == null || address.equals(ConnectivityExplainer.address(text))
          ? text
          : address.toString();
    }
    var parts = text.split("/", 2);
    if (parts.length == 1) {
      var pod = podNamed(text);
      var service = pod == null ? serviceNamed(text) : null;
      return pod != null ? pod : Objects.requireNonNullElse(service, text);
    }
    if (!find(text::equals).isEmpty() || services().anyMatch(text::equals)) {
      return text;
    }
    var name = parts[1];
    return switch (parts[0]) {
      case "po", "pod", "pods" ->
          name.contains("/")
              ? name
              : Objects.requireNonNullElse(podNamed(name), DEFAULT_NAMESPACE + name);
      case "svc", "service", "services" ->
          "service/"
              + (name.contains("/")
                  ? name
                  : Objects.requireNonNullElse(serviceNamed(name), DEFAULT_NAMESPACE + name));
      // The option --namespace is also applied to the names of nodes, as is "node/".
      default ->
          CrossClusterAddressResolver.isQualified(name)
              ? complete(name)
              : isNode(name) || isClusterMember(name) ? name : text;
    };
  }

  private @Nullable IpAddress localAddress(String text) {
    try {
      return CrossClusterAddressResolver.resolve(state.view(), text);
    } catch (IllegalArgumentException unclear) {
      throw new QueryException(400, String.valueOf(unclear.getMessage()));
    }
  }

  /** Returns the name of the node that runs the named pod, or otherwise the completed text. */
  String nodeOf(String text) {
    var name = complete(text);
    var pod = name.contains("/") ? find(name::equals).get(name) : null;
    if (pod == null || pod.node().isEmpty()) {
      return pod == null ? name : addressOf(name);
    }
    return pod.node();
  }

  /** Returns the first address of the named pod, or otherwise the completed text. */
  String addressOf(String text) {
    var name = complete(text);
    var pod = name.contains("/") ? find(name::equals).get(name) : null;
    if (pod != null && pod.addresses().isEmpty()) {
      throw new QueryException(
          404, "pod %s has no address: check that it is running".formatted(name));
    }
    return pod == null ? name : pod.addresses().getFirst().toString();
  }

  private boolean isNode(String text) {
    return ConnectivityExplainer.find(state.view(), text) != null;
  }

  /** Returns whether the text has the form {@code CLUSTER.NODE} for a known cluster. */
  private boolean isClusterMember(String text) {
    var cluster = text.substring(0, Math.max(0, text.indexOf('.')));
    var settings = state.view().fabricSettings();
    return state.view().clusterSet().clusters().containsKey(cluster)
        || (settings != null && settings.cluster().equals(cluster));
  }

  private Stream<String> services() {
    return statusRegistry.serviceState().services().names();
  }

  private @Nullable String podNamed(String name) {
    var suffix = "/" + name;
    return choose("pod", name, List.copyOf(find(id -> id.endsWith(suffix)).keySet()));
  }

  private @Nullable String serviceNamed(String name) {
    var suffix = "/" + name;
    return choose("Service", name, services().filter(id -> id.endsWith(suffix)).toList());
  }

  private static @Nullable String choose(String kind, String name, List<String> candidates) {
    if (candidates.contains(DEFAULT_NAMESPACE + name)) {
      return DEFAULT_NAMESPACE + name;
    }
    if (candidates.size() > 1) {
      throw new QueryException(
          400,
          "%s %s exists in several namespaces: use -n, or write %s or %s"
              .formatted(kind, name, candidates.getFirst(), candidates.getLast()));
    }
    return candidates.isEmpty() ? null : candidates.getFirst();
  }

  /** Returns the pods whose ID matches. Later sources are more current than earlier ones. */
  private SortedMap<String, KnownPod> find(Predicate<String> matches) {
    var found = new TreeMap<String, KnownPod>();
    var services = statusRegistry.serviceState().services();
    for (var service : services().flatMap(name -> Stream.ofNullable(services.get(name))).toList()) {
      for (var pod : service.spec().pods()) {
        var id = service.spec().namespace() + "/" + pod.name();
        if (!pod.name().isEmpty() && matches.test(id)) {
          var address = pod.address();
          List<IpAddress> addresses = address == null ? List.of() : List.of(address);
          found.putIfAbsent(id, new KnownPod(name(pod.node()), addresses));
        }
      }
    }
    var policies = statusRegistry.policyState().policies();
    var snapshot = policies.snapshot();
    if (snapshot != null) {
      add(found, matches, "", snapshot.cloudPods().values());
    }
    policies
        .nodePods()
        .forEach((node, pods) -> add(found, matches, name(node), pods.pods().values()));
    var intent = statusRegistry.intent();
    if (intent != null) {
      intent
          .policies()
          .podsByNode()
          .forEach((node, pods) -> add(found, matches, node, pods.values()));
    }
    policies
        .podAddresses()
        .forEach((node, reported) -> {
          for (var entry : reported.entries()) {
            if (matches.test(entry.pod())) {
              addReported(found, node, entry.pod(), entry.addresses());
            }
          }
        });
    return found;
  }

  /** Accepts a node's report only for its own addresses, and not for a pod of another node. */
  private void addReported(
      Map<String, KnownPod> found, RecordSubjectId node, String id, List<IpAddress> addresses) {
    var grant = state.view().nodeGrant(node);
    var known = found.get(id);
    if (grant == null
        || !id.matches("[-a-z0-9]+/[-.a-z0-9]+")
        || (known != null && !known.node().equals(name(node)))) {
      return;
    }
    var cidrs = grant.podCidrs();
    var own = addresses.stream().filter(address -> address.isWithin(cidrs)).toList();
    if (!own.isEmpty()) {
      found.put(id, new KnownPod(name(node), own));
    }
  }

  private static void add(
      Map<String, KnownPod> found,
      Predicate<String> matches,
      String node,
      Collection<PodIdentity> pods) {
    for (var pod : pods) {
      if (matches.test(pod.id())) {
        found.merge(
            pod.id(),
            new KnownPod(node, pod.addresses()),
            (old, next) ->
                new KnownPod(
                    next.node().isEmpty() ? old.node() : next.node(),
                    (next.addresses().isEmpty() ? old : next).addresses()));
      }
    }
  }

  private String name(@Nullable RecordSubjectId node) {
    var grant = state.view().nodeGrant(node);
    return grant == null ? "" : grant.name();
  }
}
