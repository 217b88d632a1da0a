// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredManifestObject.OfPolicy;
import io.selvedge.model.LabelSelector;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.NetworkPolicy.Peer;
import io.selvedge.model.NetworkPolicy.Port;
import io.selvedge.model.NetworkPolicy.Rule;
import io.selvedge.model.NetworkPolicy.Tier;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PodSelector;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The policies that fit into the {@link PolicySizeLimit} of their namespaces, with the labels and
 * port names that they refer to. Immutable after construction.
 */
final class SizeLimitedPolicies {
  /** The name of the policy that replaces the policies above the size limit of a namespace. */
  private static final String OVER_LIMIT = "selvedge-size-limit-exceeded";

  private final SortedMap<String, NetworkPolicy> policies = new TreeMap<>();
  private final List<ManifestError> warnings = new ArrayList<>();
  private final Set<String> selectedKeys = new HashSet<>();
  private final Set<String> selectedPorts = new HashSet<>();

  SizeLimitedPolicies(List<OfPolicy> declared) {
    declared.stream()
        .collect(Collectors.groupingBy(each -> each.policy().namespace()))
        .forEach(this::addNamespace);
  }

  SortedMap<String, NetworkPolicy> byId() {
    return Collections.unmodifiableSortedMap(policies);
  }

  /** Returns a warning for each policy that does not fit. */
  List<ManifestError> warnings() {
    return Collections.unmodifiableList(warnings);
  }

  /**
   * Adds the policies of one namespace up to its size limit, the smallest first. Every node stores
   * every policy, so one namespace could otherwise exhaust the memory of all nodes. The policies
   * above the limit are replaced by one policy that isolates the whole namespace.
   */
  private void addNamespace(String namespace, List<OfPolicy> declared) {
    record SizedPolicy(OfPolicy declared, int bytes) {}
    var ordered =
        declared.stream()
            .map(each -> new SizedPolicy(each, PolicySizeLimit.size(each.policy())))
            .sorted(
                Comparator.comparingInt(SizedPolicy::bytes)
                    .thenComparing(each -> each.declared().policy().name()))
            .toList();
    var isolated = new TreeMap<Direction, List<Rule>>();
    long total = 0;
    for (var each : ordered) {
      var policy = each.declared().policy();
      total += each.bytes();
      if (namespace.isEmpty() || total <= PolicySizeLimit.MAX_NAMESPACE_BYTES) {
        add(policy);
        continue;
      }
      policy.rules().keySet().forEach(direction -> isolated.put(direction, List.of()));
      warnings.add(
          each.declared()
              .location()
              .warning(
                  ("the policies of namespace %s need more than %d bytes on each node, so this"
                          + " policy allows nothing and isolates all pods of the namespace")
                      .formatted(namespace, PolicySizeLimit.MAX_NAMESPACE_BYTES),
                  "delete or shorten policies of this namespace"));
    }
    if (!isolated.isEmpty()) {
      var allPods = PodSelector.inNamespace(namespace, LabelSelector.ALL);
      add(new NetworkPolicy(Tier.NAMESPACE, namespace, OVER_LIMIT, 0, allPods, isolated));
    }
  }

  private void add(NetworkPolicy policy) {
    policies.put(policy.id(), policy);
    addKeys(policy.subject());
    for (var rule : policy.rules().values().stream().flatMap(List::stream).toList()) {
      for (var peer : rule.peers()) {
        if (peer instanceof Peer.PodSelectorPeer(var selector)) {
          addKeys(selector);
        }
      }
      for (var port : rule.ports()) {
        if (port instanceof Port.NamedContainerPort(_, var name)) {
          selectedPorts.add(name);
        }
      }
    }
  }

  private void addKeys(PodSelector selector) {
    PolicySizeLimit.requirements(selector).forEach(each -> selectedKeys.add(each.key()));
  }

  /** Returns the labels that a policy refers to. */
  SortedMap<String, String> selected(SortedMap<String, String> labels) {
    var selected = new TreeMap<>(labels);
    selected.keySet().retainAll(selectedKeys);
    return Collections.unmodifiableSortedMap(selected);
  }

  /**
   * Returns the pod, with only the labels and ports that a policy refers to if it is too large. If
   * these are still too large, the nodes receive the pod with unknown labels. An omitted cloud pod
   * would not be a pod for the nodes, and would therefore escape every Deny rule.
   */
  PodIdentity withinLimit(PodIdentity pod) {
    if (PolicySizeLimit.fits(pod.labels(), pod.ports())) {
      return pod;
    }
    var labels = selected(pod.labels());
    var ports = pod.ports().stream().filter(port -> selectedPorts.contains(port.name())).toList();
    return PolicySizeLimit.fits(labels, ports) && !pod.isOversized()
        ? new PodIdentity(pod.namespace(), pod.name(), pod.uid(), labels, ports, pod.addresses())
        : pod.asOversized();
  }
}
