// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.model.EnumNames;
import io.selvedge.node.status.NodeStatusRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The enforcement of network policies on one node, as shown by {@code selvedge status}.
 *
 * @param state {@code enforcing}, {@code waiting}, {@code closed}, {@code failed}, {@code disabled}
 *     or {@code no-pods}
 * @param policies the number of policies, or null if the node has not received them
 * @param offlineSince the time since which the node has reached no cloud node, or null
 * @param updating whether the node has received only a part of newer policies
 * @param isolatedPods the number of local pods that a policy selects
 * @param closedPods the pods without connectivity, as {@code namespace/name} or as a bridge port
 */
public record PolicyEnforcementSummary(
    String state,
    String message,
    @Nullable Long policies,
    @Nullable Instant publishedAt,
    @Nullable Long ageSeconds,
    @Nullable Instant offlineSince,
    boolean updating,
    int pods,
    int isolatedPods,
    List<String> closedPods) {
  private static final int MAX_CLOSED_PODS = 20;

  public PolicyEnforcementSummary {
    closedPods = closedPods.stream().limit(MAX_CLOSED_PODS).toList();
  }

  static PolicyEnforcementSummary local(NodeStatusRegistry status) {
    var state = status.policyState();
    var snapshot = state.policies().snapshot();
    var names = new TreeMap<String, String>();
    state.attachments().stream()
        .filter(pod -> !pod.name().isEmpty())
        .forEach(pod -> names.put(pod.hostInterface(), pod.id()));
    var publishedAt = state.publishedAt();
    return new PolicyEnforcementSummary(
        EnumNames.kebab(state.mode()),
        state.mode().description(),
        snapshot == null ? null : Long.valueOf(snapshot.policies().size()),
        publishedAt,
        publishedAt == null
            ? null
            : Math.max(0, Duration.between(publishedAt, Instant.now()).toSeconds()),
        status.offlineSince(),
        state.policies().updating(),
        state.attachments().size(),
        state.isolatedPods(),
        state.closedPorts().stream().map(port -> names.getOrDefault(port, port)).sorted().toList());
  }
}
