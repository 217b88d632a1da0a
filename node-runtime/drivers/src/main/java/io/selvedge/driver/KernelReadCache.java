// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import io.selvedge.file.IoSupplier;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds the result of an expensive read of kernel state until the kernel reports a change. The
 * result expires after five minutes, in case a kernel makes a change without reporting it. Not
 * thread-safe.
 */
public final class KernelReadCache<T> {
  /** A revision for hosts that are not monitored. It changes with every call. */
  public static final LongSupplier UNMONITORED = new AtomicLong()::incrementAndGet;

  private static final long MAX_AGE_NANOS = TimeUnit.MINUTES.toNanos(5);

  /** The number of entries above which a read is too slow to repeat after every change. */
  private static final int MANY_ENTRIES = 1_000;

  private static final int MAX_HOLD_MILLIS = 10_000;

  private final LongSupplier revision;
  private final IntSupplier entries;
  private @Nullable T value;
  private long valueRevision;
  private long readAt;

  /**
   * Creates an empty cache.
   *
   * @param revision returns a number that differs from all earlier results if the state has changed
   *     before the call
   */
  public KernelReadCache(LongSupplier revision) {
    this(revision, () -> 0);
  }

  /**
   * Creates a cache that, for thousands of entries, also holds an outdated result for one
   * millisecond per entry, and at most 10 s. Reads then take a small share of the time.
   */
  public KernelReadCache(LongSupplier revision, IntSupplier entries) {
    this.entries = entries;
    this.revision = revision;
  }

  /** Returns the cached result if it is still valid, and otherwise calls the reader. */
  public T get(IoSupplier<T> reader) throws IOException {
    long current = revision.getAsLong();
    long now = System.nanoTime();
    int size = entries.getAsInt();
    boolean mayRead =
        size <= MANY_ENTRIES
            || now - readAt > TimeUnit.MILLISECONDS.toNanos(Math.min(size, MAX_HOLD_MILLIS));
    if (value == null || (current != valueRevision && mayRead) || now - readAt > MAX_AGE_NANOS) {
      value = null;
      value = reader.get();
      valueRevision = current;
      readAt = now;
    }
    return value;
  }

  /** Replaces the result with the state that a driver's own change has produced. */
  public void set(T changed) {
    value = changed;
  }

  /** Discards the result. A driver calls this method before it changes the state itself. */
  public void clear() {
    value = null;
  }
}
