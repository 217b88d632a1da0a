// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import io.selvedge.model.PodSelector;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Indexes named values by the namespace and by one label that their selectors require, so that a
 * pod need not be matched against every selector. Not thread-safe.
 */
final class LabelSelectorIndex<V> {
  private static final String ANY_NAMESPACE = "";

  private final Map<String, Map<PodLabel, Map<String, V>>> namespaces = new HashMap<>();

  void put(PodSelector selector, String name, V value) {
    namespaces
        .computeIfAbsent(PodMatcher.onlyNamespace(selector), _ -> new HashMap<>())
        .computeIfAbsent(PodLabel.requiredBy(selector), _ -> HashMap.newHashMap(1))
        .put(name, value);
  }

  /** Removes a value that was added with the same selector and name. */
  void remove(PodSelector selector, String name) {
    var namespace = PodMatcher.onlyNamespace(selector);
    var label = PodLabel.requiredBy(selector);
    var groups = Objects.requireNonNull(namespaces.get(namespace));
    var group = Objects.requireNonNull(groups.get(label));
    group.remove(name);
    if (group.isEmpty()) {
      groups.remove(label);
    }
    if (groups.isEmpty()) {
      namespaces.remove(namespace);
    }
  }

  void forEach(BiConsumer<String, V> action) {
    forEachCandidate("", null, action);
  }

  /**
   * Passes once each value whose selector can match a pod. It may also pass other values.
   *
   * @param namespace the pod's namespace, or empty if it is unknown
   * @param labels the pod's labels, or null if they are unknown
   */
  void forEachCandidate(
      String namespace, @Nullable Map<String, String> labels, BiConsumer<String, V> action) {
    if (namespace.isEmpty()) {
      namespaces.values().forEach(groups -> visit(groups, labels, action));
    } else {
      visit(namespaces.getOrDefault(ANY_NAMESPACE, Map.of()), labels, action);
      visit(namespaces.getOrDefault(namespace, Map.of()), labels, action);
    }
  }

  private void visit(
      Map<PodLabel, Map<String, V>> groups,
      @Nullable Map<String, String> labels,
      BiConsumer<String, V> action) {
    if (labels == null) {
      groups.values().forEach(group -> group.forEach(action));
    } else if (!groups.isEmpty()) {
      groups.getOrDefault(PodLabel.ANY, Map.of()).forEach(action);
      labels.forEach(
          (key, value) -> groups.getOrDefault(new PodLabel(key, value), Map.of()).forEach(action));
    }
  }
}
