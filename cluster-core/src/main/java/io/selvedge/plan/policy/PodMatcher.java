// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import io.selvedge.model.LabelSelector;
import io.selvedge.model.PodSelector;
import java.util.Map;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * Matches pod selectors against pods whose labels, or whose namespace's labels, may be unknown.
 *
 * @param namespaces the labels of each known namespace
 * @param listsAllNamespaces whether a missing namespace has unknown labels. Otherwise it has only
 *     its name label.
 */
record PodMatcher(Map<String, SortedMap<String, String>> namespaces, boolean listsAllNamespaces) {
  TriStateMatch match(PodSelector selector, PolicyPodAttributes pod) {
    var result = matchNamespace(selector.namespaces(), pod.namespace());
    var labels = pod.labels();
    for (var requirement : selector.pods().requirements()) {
      if (result == TriStateMatch.NO) {
        break;
      }
      result = result.and(match(requirement, labels));
    }
    return result;
  }

  /** Matches a selector against a namespace, whose name is empty if it is unknown. */
  TriStateMatch matchNamespace(LabelSelector selector, String namespace) {
    var result = TriStateMatch.YES;
    for (var requirement : selector.requirements()) {
      result = result.and(match(requirement, labels(namespace, requirement.key())));
    }
    return result;
  }

  /** Returns the labels in which to look up a key of a namespace, or null if they are unknown. */
  private @Nullable Map<String, String> labels(String namespace, String key) {
    if (namespace.isEmpty()) {
      return null;
    }
    if (key.equals(PodSelector.NAMESPACE_NAME_LABEL)) {
      return Map.of(key, namespace);
    }
    var labels = namespaces.get(namespace);
    return labels != null || listsAllNamespaces ? labels : Map.of();
  }

  private static TriStateMatch match(
      LabelSelector.Requirement requirement, @Nullable Map<String, String> labels) {
    return labels == null ? TriStateMatch.MAYBE : TriStateMatch.of(requirement.matches(labels));
  }

  /** Returns the only namespace that a selector can match, or "" if it can match several. */
  static String onlyNamespace(PodSelector selector) {
    for (var requirement : selector.namespaces().requirements()) {
      if (requirement.key().equals(PodSelector.NAMESPACE_NAME_LABEL)
          && requirement.operator() == LabelSelector.Operator.IN
          && requirement.values().size() == 1) {
        return requirement.values().first();
      }
    }
    return "";
  }
}
