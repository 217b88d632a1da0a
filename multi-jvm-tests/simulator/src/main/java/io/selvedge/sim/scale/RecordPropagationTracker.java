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
final class RecordPropagationTracker {
  private final long publishedAt;
  private final BitSet pending = new BitSet();
  private final int subscribers;
  private final List<Long> arrivals = new ArrayList<>();

  RecordPropagationTracker(long publishedAt, Collection<Integer> subscribers) {
    this.publishedAt = publishedAt;
    this.subscribers = subscribers.size();
    subscribers.forEach(pending::set);
  }

  int subscribers() {
    return subscribers;
  }

  void onStored(int node, long now) {
    if (pending.get(node)) {
      pending.clear(node);
      arrivals.add(now - publishedAt);
    }
  }

  boolean isComplete() {
    return pending.isEmpty();
  }

  /**
   * Returns the propagation delay in milliseconds for each subscriber that has received the change.
   */
  List<Long> arrivals() {
    return Collections.unmodifiableList(arrivals);
  }

  /**
   * Returns the time in milliseconds until the last subscriber stored the change, or the time
   * elapsed so far if some still lack it.
   */
  long millis(long now) {
    return isComplete() ? arrivals.getLast() : now - publishedAt;
  }
}
