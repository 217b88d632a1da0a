// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.replication.gossip.GossipRejectionReason;
import java.util.Collections;
import java.util.EnumMap;
import java.util.SortedMap;
import java.util.TreeMap;

/** Counts the datagrams and records rejected since the node started, by reason. */
final class GossipRejectionCounts {
  private final EnumMap<GossipRejectionReason, Long> counts =
      new EnumMap<>(GossipRejectionReason.class);

  void add(GossipRejectionReason cause, long times) {
    counts.merge(cause, times, Long::sum);
  }

  /** Returns a copy of the counts. Reasons that never occurred are omitted. */
  SortedMap<GossipRejectionReason, Long> all() {
    return Collections.unmodifiableSortedMap(new TreeMap<>(counts));
  }
}
