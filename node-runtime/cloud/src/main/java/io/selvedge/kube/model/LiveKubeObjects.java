// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The operator's objects as they currently exist in the Kubernetes cluster. All objects except pods
 * are indexed by kind and name.
 */
public record LiveKubeObjects(
    Map<ManagedResourceKind, Map<String, JsonNode>> objects, List<AgentPod> pods) {

  /** Returns a new set with the names of the nodes that have a matching pod. */
  public Set<String> nodesWithPod(Predicate<AgentPod> filter) {
    return pods.stream()
        .filter(filter)
        .map(AgentPod::node)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  Map<String, JsonNode> of(ManagedResourceKind kind) {
    return objects.getOrDefault(kind, Map.of());
  }

  /** Returns the named object, or Jackson's {@code MissingNode} if it does not exist. */
  JsonNode get(ManagedResourceKind kind, String name) {
    return of(kind).getOrDefault(name, MissingNode.getInstance());
  }

  /** Returns the nodes that the rollout watches, starting with those that are not healthy yet. */
  public List<String> nodesInRollout() {
    var state =
        RolloutState.read(
            get(ManagedResourceKind.CONFIG_MAP, AgentWorkloadPlanner.STATE_CONFIG_MAP)
                .path("data"));
    return state.updates().entrySet().stream()
        .sorted(Comparator.comparing(each -> each.getValue().stage() == RolloutState.Stage.HEALTHY))
        .map(Map.Entry::getKey)
        .toList();
  }
}
