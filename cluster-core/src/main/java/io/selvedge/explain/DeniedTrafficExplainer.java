// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.explain;

import io.selvedge.explain.ConnectivityExplanation.CheckOutcome;
import io.selvedge.explain.ConnectivityExplanation.CheckResult;
import io.selvedge.explain.ConnectivityExplanation.Requirement;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.CommunityNodeSelector;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.replication.trust.TrustedFabricView.TrustedPayload;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Explains why traffic between the pods of two nodes is not allowed, and suggests how to allow it.
 */
public final class DeniedTrafficExplainer {
  private DeniedTrafficExplainer() {}

  /**
   * Returns the failed Community check for two nodes, or empty if traffic between their pods is
   * allowed. The view must contain both grants, as the view of a cloud node does.
   */
  public static Optional<CheckResult> of(
      TrustedFabricView view, RecordSubjectId one, RecordSubjectId other) {
    var here = grant(view, one).payload();
    var there = grant(view, other).payload();
    return here.isIsolatedFrom(there)
            || (here.isEdge()
                && there.isEdge()
                && Collections.disjoint(here.communities(), there.communities()))
        ? Optional.of(failedCheck(view, one, other))
        : Optional.empty();
  }

  /** Builds the failed Community check for two nodes between which no rule allows pod traffic. */
  static CheckResult failedCheck(
      TrustedFabricView view, RecordSubjectId one, RecordSubjectId other) {
    var here = grant(view, one);
    var there = grant(view, other);
    if (here.payload().isIsolatedFrom(there.payload())) {
      var edge = here.payload().isEdge() ? here : there;
      return new CheckResult(
          Requirement.COMMUNITY,
          CheckOutcome.FAILED,
          edge.payload().name() + " does not allow traffic with pods in the cloud",
          List.of(edge.record()),
          "remove the label %s from that Node".formatted(CloudToEdgeAccessSettings.LABEL));
    }
    var shared = new TreeSet<String>();
    view.communities()
        .forEach((name, community) -> {
          if (community.payload().members().containsAll(List.of(one, other))) {
            shared.add(name);
          }
        });
    var memberships =
        "%s is in %s and %s is in %s"
            .formatted(
                here.payload().name(),
                communities(here),
                there.payload().name(),
                communities(there));
    return new CheckResult(
        Requirement.COMMUNITY,
        CheckOutcome.FAILED,
        shared.isEmpty()
            ? memberships + ", so traffic between their pods is not allowed"
            : ("Community %s lists both nodes, but their admission records (grants)"
                    + " have not been updated yet: %s")
                .formatted(shared, memberships),
        List.of(here.record(), there.record()),
        shared.isEmpty()
            ? fix(one.cluster(), here.payload(), there.payload())
            : "check that the authority is running and that this node can reach a cloud node");
  }

  private static String fix(String cluster, NodeGrant here, NodeGrant there) {
    boolean alone = here.communities().isEmpty();
    var member = alone ? there : here;
    var joining = alone ? here : there;
    var first =
        member.communities().stream()
            .min(Comparator.comparing(name -> !name.contains("=")))
            .orElse("");
    if (first.contains("=")) {
      return "put both nodes in the same Community: give %s the labels by which Community %s selects %s; 'selvedge describe community %2$s' on a cloud node shows them"
          .formatted(joining.name(), CommunityNodeSelector.declaredName(first), member.name());
    }
    return first.isEmpty()
        ? ("put both nodes in the same Community: write a Community manifest with the members %s.%s"
                + " and %1$s.%s, then run 'selvedge apply' on a cloud node (or 'kubectl apply' if"
                + " the manifests are stored in Kubernetes)")
            .formatted(cluster, here.name(), there.name())
        : "put both nodes in the same Community: add %2$s.%3$s to the members of Community %1$s, with 'kubectl edit community %1$s' or in its manifest file"
            .formatted(first, cluster, joining.name());
  }

  private static TrustedPayload<NodeGrant> grant(TrustedFabricView view, RecordSubjectId node) {
    return Objects.requireNonNull(view.grant(node));
  }

  private static String communities(TrustedPayload<NodeGrant> grant) {
    var names = grant.payload().communities();
    return names.isEmpty() ? "no Community" : String.join(", ", names);
  }
}
