// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.function.Consumer;

/**
 * Queues messages outside an actor's mailbox and serves their senders in turn, so that the backlog
 * of one sender delays neither the other senders nor the actor's other messages. The mailbox
 * contains at most one notification, for which the actor calls {@link #take} once. The caller must
 * limit the size of the queue. Thread-safe.
 *
 * @param <S> the type that identifies a sender
 * @param <M> the type of the messages
 */
final class FairQueue<S, M> {
  private final SequencedMap<S, Queue<M>> queues = new LinkedHashMap<>();
  private final Consumer<FairQueue<S, M>> notifyActor;

  /**
   * Creates an empty queue.
   *
   * @param notifyActor sends the actor a notification about the given queue; must not block
   */
  FairQueue(Consumer<FairQueue<S, M>> notifyActor) {
    this.notifyActor = notifyActor;
  }

  synchronized void add(S sender, M message) {
    boolean wasEmpty = queues.isEmpty();
    queues.computeIfAbsent(sender, _ -> new ArrayDeque<>()).add(message);
    if (wasEmpty) {
      notifyActor.accept(this);
    }
  }

  /** Removes the oldest messages of the next senders, and notifies the actor if more remain. */
  synchronized List<M> take(int max) {
    var taken = new ArrayList<M>();
    while (taken.size() < max && !queues.isEmpty()) {
      var next = queues.pollFirstEntry();
      taken.add(next.getValue().remove());
      if (!next.getValue().isEmpty()) {
        queues.put(next.getKey(), next.getValue());
      }
    }
    if (!queues.isEmpty()) {
      notifyActor.accept(this);
    }
    return taken;
  }
}
