// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scale;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.List;

/**
 * Tracks the propagation of one changed record by noting when each subscribed node first stores it.
 */
final class ChangeSpread {
    private final long published;
    private final BitSet missing = new BitSet();
    private final int keepers;
    private final List<Long> arrivals = new ArrayList<>();

    ChangeSpread(long published, Collection<Integer> keepers) {
        this.published = published;
        this.keepers = keepers.size();
        keepers.forEach(missing::set);
    }

    int keepers() {
        return keepers;
    }

    void held(int node, long now) {
        if (missing.get(node)) {
            missing.clear(node);
            arrivals.add(now - published);
        }
    }

    boolean isComplete() {
        return missing.isEmpty();
    }

    /**
     * Returns the propagation delay in milliseconds for each subscriber that has received the change.
     */
    List<Long> arrivals() {
        return Collections.unmodifiableList(arrivals);
    }

    /**
     * Returns the time in milliseconds until the last subscriber stored the change, or the time elapsed so far if some still lack it.
     */
    long millis(long now) {
        return isComplete() ? arrivals.getLast() : now - published;
    }
}
