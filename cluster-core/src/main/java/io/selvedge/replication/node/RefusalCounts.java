// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.replication.gossip.Refusal;
import java.util.Collections;
import java.util.EnumMap;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Counts the datagrams and records rejected since the node started, by reason.
 */
final class RefusalCounts {
    private final EnumMap<Refusal, Long> counts = new EnumMap<>(Refusal.class);

    void add(Refusal cause, long times) {
        counts.merge(cause, times, Long::sum);
    }

    /**
     * Returns a copy of the counts. Reasons that never occurred are omitted.
     */
    SortedMap<Refusal, Long> all() {
        return Collections.unmodifiableSortedMap(new TreeMap<>(counts));
    }
}
