// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import io.selvedge.node.diagnostics.PolicyEnforcementSummary;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/** Formats the enforcement of network policies on nodes. */
public final class PolicyStatusTable {
  private PolicyStatusTable() {}

  /** Returns whether a node has policies, or has pods that are affected without policies. */
  public static boolean isRelevant(PolicyEnforcementSummary policy) {
    return (policy.policies() != null && policy.policies() > 0)
        || Set.of("closed", "failed").contains(policy.state());
  }

  /**
   * Returns an empty line and a row for each node whose pods Selvedge attaches, followed by the
   * reasons why nodes do not enforce. Returns an empty string if there is no such node.
   *
   * @param nodes the summary of each node, by name
   */
  public static String of(Map<String, PolicyEnforcementSummary> nodes) {
    var table =
        new TextTable(
            "NODE",
            "NETWORK POLICY",
            "POLICIES",
            "AGE",
            "OFFLINE SINCE",
            "ISOLATED PODS",
            "CLOSED PODS");
    var reasons = new TreeSet<String>();
    for (var node : nodes.entrySet()) {
      var policy = node.getValue();
      if (policy.state().equals("no-pods")) {
        continue;
      }
      table.row(
          node.getKey(),
          policy.state(),
          Objects.toString(policy.policies(), ""),
          policy.ageSeconds() == null ? "" : age(Duration.ofSeconds(policy.ageSeconds())),
          Terminal.time(policy.offlineSince()),
          Integer.toString(policy.isolatedPods()),
          String.join(",", policy.closedPods()));
      if (!policy.state().equals("enforcing")) {
        reasons.add(policy.state() + ": " + policy.message() + "\n");
      }
    }
    var text = table.toCompactString();
    return text.isEmpty() ? "" : "\n" + text + String.join("", reasons);
  }

  private static String age(Duration age) {
    if (age.toDays() > 1) {
      return age.toDays() + "d";
    }
    if (age.toHours() > 1) {
      return age.toHours() + "h";
    }
    return age.toMinutes() > 1 ? age.toMinutes() + "m" : age.toSeconds() + "s";
  }
}
