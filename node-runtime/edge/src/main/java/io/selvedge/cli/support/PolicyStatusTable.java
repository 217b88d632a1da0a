// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Formats the enforcement of network policies on nodes. */
public final class PolicyStatusTable {
    private PolicyStatusTable() {}

    /** Returns whether a node has policies, or has pods that are affected without policies. */
    public static boolean isRelevant(JsonFieldReader node) {
        var policy = node.object("networkPolicy");
        return policy != null
                && (policy.number("policies") > 0
                        || Set.of("closed", "failed").contains(policy.text("state")));
    }

    /**
     * Returns an empty line and a row for each node whose pods Selvedge attaches, followed by the
     * reasons why nodes do not enforce. Returns an empty string if there is no such node.
     *
     * @param nodes JSON objects with the fields "node" and "networkPolicy"
     */
    public static String of(List<JsonFieldReader> nodes) {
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
        for (var node : nodes) {
            var policy = node.object("networkPolicy");
            if (policy == null || policy.text("state").equals("no-pods")) {
                continue;
            }
            table.row(
                    node.text("node"),
                    policy.text("state"),
                    policy.text("policies"),
                    policy.text("ageSeconds").isEmpty()
                            ? ""
                            : age(Duration.ofSeconds(policy.number("ageSeconds"))),
                    policy.time("offlineSince"),
                    policy.text("isolatedPods"),
                    policy.list("closedPods"));
            if (!policy.text("state").equals("enforcing")) {
                reasons.add(policy.text("state") + ": " + policy.text("message") + "\n");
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
