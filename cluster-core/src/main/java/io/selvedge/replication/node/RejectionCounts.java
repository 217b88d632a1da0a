// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.replication.gossip.RejectionReason;
import java.util.Collections;
import java.util.EnumMap;
import java.util.SortedMap;
import java.util.TreeMap;

/** Counts the datagrams and records rejected since the node started, by reason. */
final class RejectionCounts {
  private final EnumMap<RejectionReason, Long> counts = new EnumMap<>(RejectionReason.class);

  void add(RejectionReason cause, long times) {
    counts.merge(cause, times, Long::sum);
  }

  /** Returns a copy of the counts. Reasons that never occurred are omitted. */
  SortedMap<RejectionReason, Long> all() {
    return Collections.unmodifiableSortedMap(new TreeMap<>(counts));
  }
}
