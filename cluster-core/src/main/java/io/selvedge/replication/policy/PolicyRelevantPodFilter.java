// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.policy;

import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.NetworkPolicy.Peer;
import io.selvedge.model.NetworkPolicy.Port;
import io.selvedge.model.NetworkPolicy.Rule;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PodSelector;
import io.selvedge.model.PolicyIntent;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Selects the cloud pods that nodes need to know: the pods with an address that a peer selector
 * matches, or that define a named port of an egress rule whose peers are not selectors. It caches
 * the result for each pod, so a new selector is the only one evaluated for unchanged pods.
 */
final class PolicyRelevantPodFilter {
  private Set<PodSelector> selectors = Set.of();
  private Map<String, CachedPodMatch> results = Map.of();

  /** The inputs of one pod's evaluation, and a selector that matched the pod, if any. */
  private record CachedPodMatch(
      PodIdentity pod, @Nullable Map<String, String> namespace, @Nullable PodSelector match) {}

  /**
   * Returns the selected pods by ID.
   *
   * @param ownNamespace whether to include the selectors that match only their policy's namespace
   */
  Map<String, PodIdentity> select(
      PolicyIntent intent, Set<String> cloudNodes, boolean ownNamespace) {
    var current = new HashSet<PodSelector>();
    var portNames = new HashSet<String>();
    for (var policy : intent.policies().values()) {
      var own = new HashSet<PodSelector>();
      policy
          .rules()
          .forEach((direction, rules) ->
              rules.forEach(rule -> collect(direction, rule, own, portNames)));
      own.removeIf(each ->
          !ownNamespace && each.equals(PodSelector.inNamespace(policy.namespace(), each.pods())));
      current.addAll(own);
    }
    var all = new SelectorsByNamespace(current);
    var added =
        new SelectorsByNamespace(current.stream().filter(s -> !selectors.contains(s)).toList());
    var removed = new HashSet<>(selectors);
    removed.removeAll(current);
    var after = new HashMap<String, CachedPodMatch>();
    var selected = new HashMap<String, PodIdentity>();
    intent
        .podsByNode()
        .forEach((node, pods) -> {
          if (!cloudNodes.contains(node)) {
            return;
          }
          pods.forEach((id, pod) -> {
            var namespace = namespaceLabels(intent, pod.namespace());
            var old = results.get(id);
            PodSelector match;
            if (old == null
                || !Objects.equals(old.pod(), pod)
                || !Objects.equals(old.namespace(), namespace)
                || (!removed.isEmpty() && removed.contains(old.match()))) {
              match = all.find(pod, namespace);
            } else {
              match = old.match() == null ? added.find(pod, namespace) : old.match();
            }
            after.put(id, new CachedPodMatch(pod, namespace, match));
            if (!pod.addresses().isEmpty() && (match != null || hasPort(pod, portNames))) {
              selected.put(id, pod);
            }
          });
        });
    selectors = current;
    results = after;
    return selected;
  }

  private static boolean hasPort(PodIdentity pod, Set<String> names) {
    return !names.isEmpty()
        && (pod.isOversized()
            || pod.ports().stream().anyMatch(port -> names.contains(port.name())));
  }

  private static void collect(
      Direction direction, Rule rule, Set<PodSelector> selectors, Set<String> portNames) {
    boolean byAddress = rule.peers().isEmpty();
    for (var peer : rule.peers()) {
      if (peer instanceof Peer.PodSelectorPeer(var selector)) {
        selectors.add(selector);
      }
      byAddress |= peer instanceof Peer.CidrPeer;
    }
    for (var port : rule.ports()) {
      if (byAddress
          && direction == Direction.EGRESS
          && port instanceof Port.NamedContainerPort named) {
        portNames.add(named.name());
      }
    }
  }

  /** Returns the labels of a namespace, or null if they are unknown. */
  private static @Nullable Map<String, String> namespaceLabels(PolicyIntent intent, String name) {
    var labels = intent.namespaces().get(name);
    return labels != null || intent.listsAllPods()
        ? labels
        : Map.of(PodSelector.NAMESPACE_NAME_LABEL, name);
  }

  /** A list of selectors, of which the namespace part is evaluated once per namespace. */
  private static final class SelectorsByNamespace {
    private final Collection<PodSelector> selectors;
    private final Map<String, List<PodSelector>> byNamespace = new HashMap<>();

    SelectorsByNamespace(Collection<PodSelector> selectors) {
      this.selectors = selectors;
    }

    @Nullable PodSelector find(PodIdentity pod, @Nullable Map<String, String> namespace) {
      for (var selector : byNamespace.computeIfAbsent(pod.namespace(), _ -> in(namespace))) {
        if (pod.isOversized() || selector.pods().matches(pod.labels())) {
          return selector;
        }
      }
      return null;
    }

    private List<PodSelector> in(@Nullable Map<String, String> namespace) {
      return selectors.stream()
          .filter(each -> namespace == null || each.namespaces().matches(namespace))
          .toList();
    }
  }
}
