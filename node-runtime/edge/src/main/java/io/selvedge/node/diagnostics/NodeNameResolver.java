// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.explain.ConnectivityExplainer;
import io.selvedge.explain.RemoteClusterDestination;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.DidYouMean;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.status.NodeStatusRegistry.ViewAndPlan;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds the node that a user refers to by name, fabric address or pod address.
 *
 * @param absenceReason returns the reason why the named node is not currently part of the fabric,
 *     or empty if no reason is known
 */
record NodeNameResolver(Function<String, Optional<String>> absenceReason) {
  private static final int NOT_FOUND = 404;

  /**
   * Returns the node that the text refers to.
   *
   * @throws QueryException if there is no such node; the message explains what happened to the
   *     node, or suggests similar names
   */
  RecordSubjectId node(ViewAndPlan state, String text) {
    var node = ConnectivityExplainer.find(state.view(), text);
    if (node == null) {
      node = findMember(state, text);
    }
    if (node != null) {
      return node;
    }
    if (text.contains("/")) {
      throw new QueryException(
          NOT_FOUND,
          "pod '%s' not found: run 'selvedge get pods' on a cloud node to list the pods"
              .formatted(text));
    }
    var names = state.view().nodeGrants().map(NodeGrant::name).toList();
    var similar = DidYouMean.suggestions(text, names);
    var hint = similar.isEmpty() ? "" : "; " + DidYouMean.question(similar);
    throw new QueryException(
        NOT_FOUND,
        DiagnosticsService.isCloud(state, state.self())
            ? absenceReason
                .apply(text)
                .orElse(
                    "node '%s' not found%s"
                        .formatted(
                            text,
                            similar.isEmpty()
                                ? ": run 'selvedge get nodes' on a cloud node to list the nodes,"
                                    + " or 'selvedge get pods' for pods"
                                : hint))
            : ("node '%s' not found: it does not exist, or it shares no"
                    + " Community with this node; run the command on a cloud"
                    + " node, which knows all nodes%s")
                .formatted(text, hint));
  }

  /** Returns the pods of another cluster that the text refers to, or null for any other text. */
  @Nullable RemoteClusterDestination remote(ViewAndPlan state, String text) {
    var target = RemoteClusterDestination.parse(state.view(), text);
    if (target == null
        || target.address() != null
        || state.view().clusterSet().clusters().containsKey(target.cluster())) {
      return target;
    }
    // The name of a local node may contain dots too, and may be misspelled.
    var dotted =
        state.view().nodeGrants().map(NodeGrant::name).filter(name -> name.contains(".")).toList();
    return DidYouMean.suggestions(text, dotted).isEmpty() && absenceReason.apply(text).isEmpty()
        ? target
        : null;
  }

  /** Finds a node of this cluster by the name that it has in a Community, {@code CLUSTER.NODE}. */
  private static @Nullable RecordSubjectId findMember(ViewAndPlan state, String text) {
    var settings = state.view().fabricSettings();
    if (settings == null || !text.startsWith(settings.cluster() + ".")) {
      return null;
    }
    var name = text.substring(text.indexOf('.') + 1);
    if (!name.equals(ClusterSetAdmission.CLOUD_MEMBER)) {
      return ConnectivityExplainer.find(state.view(), name);
    }
    return settings.connectors().keySet().stream()
        .filter(each -> state.view().grant(each) != null)
        .min(Comparator.comparing(each -> !each.equals(state.self())))
        .orElse(null);
  }
}
