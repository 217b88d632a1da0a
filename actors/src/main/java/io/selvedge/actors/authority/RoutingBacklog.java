// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.authority.IntentTranslationRun.ObjectNames;
import io.selvedge.model.Payload.NodeGrant;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The objects that have no known change, but whose entities have not acknowledged their desired
 * state. They are routed in slices, so that changes overtake them. Not thread-safe.
 */
public final class RoutingBacklog {
  /** The number of refills after which an unfinished backlog is routed at once, so that it ends. */
  private static final int MAX_REFILLS = 3;

  /** The stored grants by node name, which show what has changed before the first routing. */
  final Map<String, NodeGrant> grants = new HashMap<>();

  /** The changed nodes that wait for the end of the journal's check. */
  final SortedSet<String> waiting = new TreeSet<>();

  private ObjectNames names = new ObjectNames();
  boolean needsRefill;
  boolean isPaused;
  private int budget = Integer.MAX_VALUE;
  private int refills;

  public void addStored(NodeGrant grant) {
    grants.put(grant.name(), grant);
  }

  /**
   * Sets the number of objects that the next passes take from the backlog.
   *
   * @param paused whether the journal is still being checked, so that the backlog waits, and so do
   *     the nodes that may request addresses
   */
  public void startSlice(int size, boolean paused) {
    budget = size;
    isPaused = paused;
  }

  public Set<String> waitingNodes() {
    return Set.copyOf(waiting);
  }

  public boolean isEmpty() {
    return waiting.isEmpty()
        && names.communities().isEmpty()
        && names.nodes().isEmpty()
        && names.services().isEmpty();
  }

  void refill(ObjectNames all) {
    refills = isEmpty() ? 0 : refills + 1;
    names = all;
    needsRefill = false;
  }

  void moveSliceTo(ObjectNames routed) {
    if (!isPaused) {
      grants.clear();
      routed.nodes().addAll(waiting);
      waiting.clear();
      move(names.communities(), routed.communities());
      move(names.nodes(), routed.nodes());
      move(names.services(), routed.services());
    }
  }

  private void move(SortedSet<String> from, SortedSet<String> to) {
    for (; !from.isEmpty() && (budget > 0 || refills >= MAX_REFILLS); budget--) {
      to.add(from.removeFirst());
    }
  }
}
