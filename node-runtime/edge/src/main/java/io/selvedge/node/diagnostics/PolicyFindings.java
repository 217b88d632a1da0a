// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.explain.PolicyDecisionText;
import io.selvedge.model.CloudNetwork;
import io.selvedge.model.EnumNames;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.node.status.PolicyState;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.replication.trust.View;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The places where network policies are not enforced as written, for {@code selvedge doctor}. There
 * are no findings while no policy exists. Findings do not change a node's health, so that a node
 * with an older version does not block a rolling update.
 */
record PolicyFindings(List<String> errors, List<String> warnings) {
    static final String FLANNEL_FIX =
            "run the pods that need protection on edges, or use Calico or Selvedge as the cloud's"
                    + " CNI plugin";
    private static final int MAX_LISTED = 10;

    static PolicyFindings of(
            StatusRegistry statusRegistry, View view, List<NodeCheckResult> nodes) {
        var findings = new PolicyFindings(new ArrayList<>(), new ArrayList<>());
        var intent = statusRegistry.intent();
        var snapshot = statusRegistry.policyState().policies().snapshot();
        Collection<NetworkPolicy> policies =
                intent != null && !intent.policies().policies().isEmpty()
                        ? intent.policies().policies().values()
                        : snapshot == null ? List.of() : snapshot.policies().values();
        // A node that has the intent reports the switch and unsupported peers as manifest problems.
        if (policies.isEmpty() || (intent != null && !intent.policies().enabled())) {
            return findings;
        }
        var settings = view.settings();
        var cloud = settings == null ? CloudNetwork.NONE : settings.payload().cloud();
        var attaching =
                view.grants().values().stream()
                        .map(grant -> grant.payload())
                        .filter(grant ->
                                !cloud.usesForeignCni(grant) && !grant.podCidrs().isEmpty())
                        .map(grant -> grant.name())
                        .collect(Collectors.toSet());
        findings.addNodes(
                nodes, attaching, "", "an older version of Selvedge runs there; upgrade it");
        for (var mode :
                List.of(
                        PolicyState.Mode.WAITING,
                        PolicyState.Mode.CLOSED,
                        PolicyState.Mode.DISABLED)) {
            findings.addNodes(
                    nodes,
                    attaching,
                    EnumNames.kebab(mode),
                    "the current policies have not arrived there; "
                            + LocalPolicyExplainer.WAITING_FIX);
        }
        findings.addNodes(
                nodes,
                attaching,
                EnumNames.kebab(PolicyState.Mode.FAILED),
                "the rules could not be applied, and earlier rules may be in effect; fix the error"
                        + " that the node reports");
        switch (cloud.cni()) {
            case FLANNEL ->
                    findings.warnings.add(
                            "network policies are not enforced on cloud pods, because they use Flannel: "
                                    + FLANNEL_FIX);
            case CALICO ->
                    findings.warnings.add(
                            "Calico, not Selvedge, enforces network policies on cloud pods: if you use"
                                    + " ClusterNetworkPolicy, check that your version of Calico supports it");
            case SELVEDGE -> {}
        }
        if (intent == null) {
            policies.stream()
                    .sorted(NetworkPolicy.ORDER)
                    .flatMap(policy -> unsupportedPeers(policy).stream())
                    .limit(MAX_LISTED)
                    .forEach(findings.errors::add);
        }
        return findings;
    }

    /** Returns the mode that a node reports, or an empty string for an earlier release. */
    private static String state(NodeCheckResult node) {
        var summary = node.networkPolicy();
        return summary == null ? "" : summary.state();
    }

    private void addNodes(
            List<NodeCheckResult> nodes, Set<String> attaching, String state, String reason) {
        var names =
                nodes.stream()
                        .filter(node -> node.problem() == null && state(node).equals(state))
                        .map(NodeCheckResult::node)
                        .filter(attaching::contains)
                        .sorted()
                        .toList();
        if (!names.isEmpty()) {
            errors.add(
                    "network policies are not enforced on %s: %s".formatted(list(names), reason));
        }
    }

    private static List<String> unsupportedPeers(NetworkPolicy policy) {
        var messages = new ArrayList<String>();
        policy.rules()
                .forEach((direction, rules) -> {
                    for (int index = 0; index < rules.size(); index++) {
                        var rule = rules.get(index);
                        var fields = PolicyDecisionText.unsupportedPeers(rule);
                        if (!fields.isEmpty()) {
                            messages.add(
                                    "rule %s[%d] of %s has the unsupported peer %s, so %s: use networks, pods or namespaces instead"
                                            .formatted(
                                                    PolicyDecisionText.name(direction),
                                                    index,
                                                    PolicyDecisionText.name(policy),
                                                    fields.getFirst(),
                                                    rule.action() == NetworkPolicy.Action.ACCEPT
                                                            ? "that peer allows nothing"
                                                            : "the rule denies everything"));
                        }
                    }
                });
        return messages;
    }

    private static String list(List<String> names) {
        return names.size() <= MAX_LISTED
                ? String.join(", ", names)
                : "%s and %d more"
                        .formatted(
                                String.join(", ", names.subList(0, MAX_LISTED)),
                                names.size() - MAX_LISTED);
    }
}
