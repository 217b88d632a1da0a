// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.plan.PeerUsage;
import java.util.Map;
import java.util.Set;

/** Stores the time at which each peer was last used, in milliseconds since the epoch. */
public interface UsedPeerStore {
  /** Remembers nothing. */
  UsedPeerStore NONE = new UsedPeerStore() {};

  /** Returns the argument of the last call of {@link #save}, also in an earlier process. */
  default Map<RecordSubjectId, Long> load() {
    return Map.of();
  }

  default void save(Map<RecordSubjectId, Long> lastUses) {}

  /** Returns the event that keeps the tunnels of the stored peers in a process's first plan. */
  default NodeAgentInputEvent initialUsage() {
    return new NodeAgentInputEvent.PeerUsageChanged(new PeerUsage(load().keySet(), Set.of()));
  }
}
