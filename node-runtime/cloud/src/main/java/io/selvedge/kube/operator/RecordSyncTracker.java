// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.operator;

import io.selvedge.kube.model.AgentPod;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Tracks which agents keep up with the records. In a busy fabric, a poll often finds an agent in
 * the middle of a change, because the same change starts the operator's round. Not thread-safe.
 */
final class RecordSyncTracker {
  /**
   * The time for which an agent may lag. It is shorter than the default observation of canaries.
   */
  static final Duration MAX_LAG = Duration.ofSeconds(20);

  /** The running pod of each node that has recently applied all records. */
  private final Map<String, Sync> byNode = new HashMap<>();

  private record Sync(String podUid, Instant time) {}

  /** Records a poll. {@code isCurrent} tests whether a node has applied the latest records. */
  void update(List<AgentPod> pods, Predicate<String> isCurrent, Instant now) {
    var before = Map.copyOf(byNode);
    byNode.clear();
    for (var pod : pods) {
      var last = isCurrent.test(pod.node()) ? new Sync(pod.uid(), now) : before.get(pod.node());
      if (pod.phase() == AgentPod.Phase.RUNNING
          && last != null
          && last.podUid().equals(pod.uid())
          && last.time().plus(MAX_LAG).isAfter(now)) {
        byNode.put(pod.node(), last);
      }
    }
  }

  boolean keepsUp(String node) {
    return byNode.containsKey(node);
  }
}
