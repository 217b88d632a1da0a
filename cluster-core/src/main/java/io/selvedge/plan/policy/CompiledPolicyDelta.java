// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import java.util.List;

/**
 * A change to the compiled network policies that must be applied atomically. A resource that is
 * modified appears in both lists, in its old and its new form.
 */
public record CompiledPolicyDelta(
    List<CompiledPolicyPart> removed, List<CompiledPolicyPart> added) {
  public CompiledPolicyDelta {
    removed = List.copyOf(removed);
    added = List.copyOf(added);
  }

  public boolean isEmpty() {
    return removed.isEmpty() && added.isEmpty();
  }
}
