// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import java.util.List;

/**
 * The reason why a resource or peer is planned.
 *
 * @param rule a description of the planning rule for the operator
 * @param records the signed records on which the decision is based, each as {@code type
 *     subject@version}
 */
public record PlanEntryExplanation(String rule, List<String> records) {
  public PlanEntryExplanation {
    records = List.copyOf(records);
  }

  @Override
  public String toString() {
    return records.isEmpty() ? rule : rule + " (" + String.join(", ", records) + ")";
  }
}
