// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.model.Backoff;
import io.selvedge.replication.record.SignedRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Forwards published records to listeners in order and in batches. The first records are forwarded
 * immediately. Under sustained load, the delay between batches grows from 100 ms to 1 s. Fewer
 * batches save work, because a node recomputes its desired state for every batch. Thread-safe and
 * non-blocking.
 */
final class RecordBatcher {
  private static final Backoff BATCH_DELAY =
      Backoff.between(Duration.ofMillis(100), Duration.ofSeconds(1));

  /**
   * The number of records in a batch at which the delay before the next batch is doubled. A smaller
   * batch resets the delay, because it is probably a single change that a user is waiting for.
   */
  private static final int LARGE_BATCH_SIZE = 8;

  private final List<Consumer<List<SignedRecord>>> listeners = new CopyOnWriteArrayList<>();
  private final List<SignedRecord> queued = new ArrayList<>();
  private final Backoff delay;
  private @Nullable Thread forwarder;

  RecordBatcher() {
    this(BATCH_DELAY);
  }

  RecordBatcher(Backoff delay) {
    this.delay = delay;
  }

  /** Adds a listener for future batches. Listeners are called by one thread at a time. */
  void addListener(Consumer<List<SignedRecord>> listener) {
    listeners.add(listener);
  }

  synchronized void add(List<SignedRecord> records) {
    queued.addAll(records);
    if (forwarder == null) {
      forwarder = Thread.ofVirtual().name("publishing").start(this::forward);
    }
  }

  /**
   * Ends the delay of a large batch, because the change that produced it is complete. A small batch
   * still waits, so that a series of small changes is forwarded together.
   */
  synchronized void flush() {
    if (queued.size() >= LARGE_BATCH_SIZE) {
      LockSupport.unpark(forwarder);
    }
  }

  private void forward() {
    var backoff = delay;
    for (var records = take(); !records.isEmpty(); records = take()) {
      for (var listener : listeners) {
        listener.accept(records);
      }
      backoff = records.size() < LARGE_BATCH_SIZE ? backoff.reset() : backoff.doubled();
      LockSupport.parkNanos(backoff.pause().toNanos());
    }
  }

  private synchronized List<SignedRecord> take() {
    var taken = List.copyOf(queued);
    queued.clear();
    if (taken.isEmpty()) {
      forwarder = null;
    }
    return taken;
  }
}
