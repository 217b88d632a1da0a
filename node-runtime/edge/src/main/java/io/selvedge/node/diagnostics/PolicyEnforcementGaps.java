// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.explain.PolicyVerdictFormatter;
import io.selvedge.model.EnumNames;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.Problem;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.PolicyEnforcementState;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The places where network policies are not enforced as written, for {@code selvedge doctor}. There
 * are no findings while no policy exists. Findings do not change a node's health.
 */
public final class PolicyEnforcementGaps {
  /** The code of all findings. */
  public static final String CODE = "network-policy";

  static final String FLANNEL_FIX =
      "run the pods that need protection on edges, or use Calico or Selvedge as the cloud's"
          + " CNI plugin";
  private static final int MAX_LISTED = 10;

  private PolicyEnforcementGaps() {}

  static List<Problem> of(
      NodeStatusRegistry statusRegistry,
      TrustedFabricView view,
      Map<String, NodeObservation> nodes) {
    var findings = new ArrayList<Problem>();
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
    var cloud = view.cloud();
    var attaching =
        view.nodeGrants()
            .filter(grant -> !cloud.usesForeignCni(grant) && !grant.podCidrs().isEmpty())
            .map(grant -> grant.name())
            .collect(Collectors.toSet());
    // A node that has failed to apply the policies reports a fault itself.
    for (var mode :
        List.of(
            PolicyEnforcementState.Mode.WAITING,
            PolicyEnforcementState.Mode.CLOSED,
            PolicyEnforcementState.Mode.DISABLED)) {
      var names =
          nodes.entrySet().stream()
              .filter(node ->
                  Stream.ofNullable(node.getValue().measured().networkPolicy())
                      .anyMatch(policy -> policy.state().equals(EnumNames.kebab(mode))))
              .map(Map.Entry::getKey)
              .filter(attaching::contains)
              .sorted()
              .toList();
      if (!names.isEmpty()) {
        var reason =
            Problem.error(
                "the current policies have not arrived there", LocalPolicyExplainer.WAITING_FIX);
        findings.add(
            reason.withPrefix(
                "network policies are not enforced on %s: "
                    .formatted(TextFormatting.abbreviate(names, MAX_LISTED))));
      }
    }
    switch (cloud.cni()) {
      case FLANNEL ->
          findings.add(
              Problem.warning(
                  "network policies are not enforced on cloud pods, because they use Flannel",
                  FLANNEL_FIX));
      case CALICO ->
          findings.add(
              Problem.warning(
                  "Calico, not Selvedge, enforces network policies on cloud pods",
                  "if you use ClusterNetworkPolicy, check that your version of Calico supports"
                      + " it"));
      case SELVEDGE -> {}
    }
    if (intent == null) {
      policies.stream()
          .sorted(NetworkPolicy.ORDER)
          .flatMap(policy -> unsupportedPeers(policy).stream())
          .limit(MAX_LISTED)
          .forEach(findings::add);
    }
    return findings.stream().map(each -> each.withCode(CODE)).toList();
  }

  private static List<Problem> unsupportedPeers(NetworkPolicy policy) {
    var messages = new ArrayList<Problem>();
    policy
        .rules()
        .forEach((direction, rules) -> {
          for (int index = 0; index < rules.size(); index++) {
            var rule = rules.get(index);
            var fields = PolicyVerdictFormatter.unsupportedPeers(rule);
            if (!fields.isEmpty()) {
              messages.add(
                  Problem.error(
                      "rule %s[%d] of %s has the unsupported peer %s, so %s"
                          .formatted(
                              PolicyVerdictFormatter.name(direction),
                              index,
                              PolicyVerdictFormatter.name(policy),
                              fields.getFirst(),
                              rule.action() == NetworkPolicy.Action.ACCEPT
                                  ? "that peer allows nothing"
                                  : "the rule denies everything"),
                      "use networks, pods or namespaces instead"));
            }
          }
        });
    return messages;
  }
}
