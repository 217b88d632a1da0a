// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import java.time.Instant;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Counts the operations that this process has applied to the host, by driver. Thread-safe. */
public final class DriverOperationCounter {
  /**
   * The text that starts an operation's cause if the operation repairs drift, that is, reverts a
   * change made by another program.
   */
  public static final String DRIFT_PREFIX = "drift: ";

  private final Consumer<Operation> listener;
  private final SortedMap<String, Entry> entries = new TreeMap<>();

  /** The operation count of one driver, with the cause and the time of the last operation. */
  public record Entry(long count, @Nullable String lastCause, @Nullable Instant lastAt) {}

  /** A batch of operations that a driver was given to apply, with its cause. */
  public record Operation(String driver, int count, boolean isDrift, String cause) {}

  public DriverOperationCounter() {
    this(_ -> {});
  }

  /**
   * Creates a ledger with a listener.
   *
   * @param listener called for each batch of operations, on the thread that records it; must not
   *     block
   */
  public DriverOperationCounter(Consumer<Operation> listener) {
    this.listener = listener;
  }

  /** Registers a driver, so that it is listed with a count of zero before its first operation. */
  public synchronized void register(String driver) {
    entries.putIfAbsent(driver, new Entry(0, null, null));
  }

  public void add(String driver, int operations, String cause, Instant at) {
    add(driver, operations, false, cause, at);
  }

  public void add(String driver, int operations, boolean drift, String cause, Instant at) {
    count(driver, operations, (drift ? DRIFT_PREFIX : "") + cause, at);
    listener.accept(new Operation(driver, operations, drift, cause));
  }

  private synchronized void count(String driver, int operations, String cause, Instant at) {
    var known = entries.getOrDefault(driver, new Entry(0, null, null));
    entries.put(driver, new Entry(known.count() + operations, cause, at));
  }

  public synchronized SortedMap<String, Entry> entries() {
    return new TreeMap<>(entries);
  }
}
