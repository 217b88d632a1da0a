// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.replication.gossip.GossipRejectionReason;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;

/**
 * Collects the effects of one input of a {@link RecordReplicationStateMachine}, and counts
 * rejections. Not thread-safe.
 */
final class ReplicationEffectQueue {
  private final GossipRejectionCounts rejections = new GossipRejectionCounts();
  private final List<ReplicationEffect> effects = new ArrayList<>();

  void add(ReplicationEffect effect) {
    if (effect instanceof ReplicationEffect.Rejected(_, var cause, _)) {
      rejections.add(cause, 1);
    }
    effects.add(effect);
  }

  void reject(String from, GossipRejectionReason cause, String detail) {
    add(new ReplicationEffect.Rejected(from, cause, detail));
  }

  /** Counts rejections without an effect, so that a flood does not fill the log. */
  void countRejections(GossipRejectionReason cause, int count) {
    rejections.add(cause, count);
  }

  /** Returns whether the current input has caused a rejection for the given reason. */
  boolean hasRejected(GossipRejectionReason reason) {
    return effects.stream()
        .anyMatch(
            each -> each instanceof ReplicationEffect.Rejected(_, var cause, _) && cause == reason);
  }

  /** Returns the number of rejections since startup by reason. */
  SortedMap<GossipRejectionReason, Long> rejections() {
    return rejections.all();
  }

  /** Removes and returns the effects of the current input. */
  List<ReplicationEffect> drain() {
    var drained = List.copyOf(effects);
    effects.clear();
    return drained;
  }
}
