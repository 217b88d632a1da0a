// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import io.selvedge.model.LabelSelector;
import io.selvedge.model.PodSelector;
import org.jspecify.annotations.Nullable;

/** A label of a pod, by which selectors and pods are indexed. */
record PodLabel(String key, @Nullable String value) {
  /** The index key for selectors that require no label, and for pods with unknown labels. */
  static final PodLabel ANY = new PodLabel("", null);

  /** Returns a label that all pods have that match the selector, or {@link #ANY}. */
  static PodLabel requiredBy(PodSelector selector) {
    for (var requirement : selector.pods().requirements()) {
      if (requirement.operator() == LabelSelector.Operator.IN && requirement.values().size() == 1) {
        return new PodLabel(requirement.key(), requirement.values().first());
      }
    }
    return ANY;
  }
}
