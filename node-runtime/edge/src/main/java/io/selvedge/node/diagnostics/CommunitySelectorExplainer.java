// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.model.CommunityNodeSelector;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.CommunityIntent;
import io.selvedge.model.NodeRole;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Explains how the label selectors of Communities apply to two edges. */
record CommunitySelectorExplainer(Intent intent, List<String> nodes) {
  private static final int MAX_COMMUNITIES = 3;

  /** Explains the selections that connect the edges, or else those that come closest. */
  static List<String> explain(@Nullable Intent intent, List<String> nodes) {
    if (intent == null
        || nodes.getFirst().equals(nodes.getLast())
        || !nodes.stream()
            .map(name -> intent.nodes().get(name))
            .allMatch(node -> node != null && node.roles().contains(NodeRole.EDGE))) {
      return List.of();
    }
    var explainer = new CommunitySelectorExplainer(intent, nodes);
    var members = nodes.stream().map(node -> intent.fabric().cluster() + "." + node).toList();
    var shared =
        intent.communities().values().stream()
            .filter(each -> each.members().containsAll(members))
            .map(each -> CommunityNodeSelector.declaredName(each.name()))
            .toList();
    return intent.communities().values().stream()
        .filter(each ->
            !each.selection().isNone() && (shared.isEmpty() || shared.contains(each.name())))
        .sorted(
            Comparator.comparingLong(each ->
                nodes.stream().filter(node -> explainer.communityOf(each, node) == null).count()))
        .limit(MAX_COMMUNITIES)
        .map(each ->
            "Community %s selects %s: %s; %s"
                .formatted(
                    each.name(),
                    each.selection(),
                    explainer.result(each, nodes.getFirst()),
                    explainer.result(each, nodes.getLast())))
        .toList();
  }

  private @Nullable String communityOf(CommunityIntent declared, String node) {
    return declared.selection().communityOf(declared.name(), intent.labels(node));
  }

  private String result(CommunityIntent declared, String node) {
    var community = communityOf(declared, node);
    var labels = intent.labels(node);
    return community != null
        ? node + " is in " + community
        : declared
            .selection()
            .keys()
            .map(key -> labels.containsKey(key) ? key + "=" + labels.get(key) : "no label " + key)
            .collect(Collectors.joining(", ", node + " is not selected (it has ", ")"));
  }
}
