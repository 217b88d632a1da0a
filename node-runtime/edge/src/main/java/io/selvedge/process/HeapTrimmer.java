// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.process;

import io.selvedge.node.status.HeapUsage;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Returns unused heap memory to the operating system by triggering a full garbage collection after
 * the heap has grown.
 *
 * <p>The serial collector only collects and shrinks the old generation when it is full. Without
 * this class, a node would permanently retain the memory that it needed at startup or during an
 * outage. Not thread-safe.
 */
public final class HeapTrimmer {
  /** The number of calls of {@link #trimIfGrown} between two checks of the heap size. */
  static final int CHECK_EVERY = 10;

  /** The number of calls between two collections of a heap that was nearly full. */
  static final int RECHECK_EVERY = 15 * CHECK_EVERY;

  private static final long GROWTH_MIN = 2 << 20;

  /**
   * The largest heap limit of an edge node, in bytes. The heaps of cloud nodes are collected less
   * often, because their collection pauses are longer.
   */
  private static final long SMALL_HEAP_MAX = 320 << 20;

  /** The initial heap, in bytes, above which a process with a low limit is an authority. */
  private static final long SMALL_INITIAL_MAX = 32 << 20;

  /** The minimum growth, in bytes, that triggers a collection of a large heap. */
  private static final long LARGE_GROWTH_MIN = 32 << 20;

  /**
   * The least growth, in bytes, at which a large heap is collected although it still grows quickly.
   */
  private static final long BUSY_GROWTH_MIN = 192 << 20;

  private final long limitBytes;
  private final boolean small;
  private final LongSupplier heapBytes;
  private final Runnable collect;
  private long sizeAfterGc;
  private long sizeAtLastCheck;
  private int calls;

  /**
   * Creates a trimmer that passes the size of the live objects to a listener after each collection.
   */
  public HeapTrimmer(Consumer<HeapUsage> listener) {
    var runtime = Runtime.getRuntime();
    this(
        runtime.maxMemory(),
        runtime::totalMemory,
        () -> {
          System.gc();
          listener.accept(
              new HeapUsage(runtime.totalMemory() - runtime.freeMemory(), runtime.maxMemory()));
        });
  }

  HeapTrimmer(long limitBytes, LongSupplier heapBytes, Runnable collect) {
    this.limitBytes = limitBytes;
    this.small = limitBytes <= SMALL_HEAP_MAX && heapBytes.getAsLong() <= SMALL_INITIAL_MAX;
    this.heapBytes = heapBytes;
    this.collect = collect;
    sizeAtLastCheck = heapBytes.getAsLong();
    sizeAfterGc = small ? 0 : sizeAtLastCheck;
  }

  /**
   * Triggers a full collection if the heap has grown since the last collection: by an eighth on an
   * edge node, or by half on a cloud node. A collection takes about 50 ms on an edge node, but up
   * to a second on a cloud node, which therefore waits until its heap has stopped growing quickly
   * or has doubled. With hundreds of MiB, it always waits for that. A heap that may be nearly full
   * is collected sooner, to find out whether it is.
   */
  public void trimIfGrown() {
    if (++calls % CHECK_EVERY != 0) {
      return;
    }
    long size = heapBytes.getAsLong();
    long grown = size - sizeAfterGc;
    boolean calm = size - sizeAtLastCheck < LARGE_GROWTH_MIN / 2;
    sizeAtLastCheck = size;

    // A heap that was nearly full cannot grow much, and its warning must end with the cause.
    boolean recheck =
        calls % RECHECK_EVERY == 0 && new HeapUsage(sizeAfterGc, limitBytes).isNearlyFull();
    if (grown > allowedGrowth(size, calm) || recheck) {
      collect.run();
      sizeAfterGc = heapBytes.getAsLong();
      sizeAtLastCheck = sizeAfterGc;
    }
  }

  private long allowedGrowth(long size, boolean calm) {
    if (small) {
      return Math.max(GROWTH_MIN, sizeAfterGc / 8);
    }
    if (new HeapUsage(size, limitBytes).isNearlyFull()) {
      return limitBytes / 10;
    }
    return calm && sizeAfterGc < BUSY_GROWTH_MIN
        ? Math.max(LARGE_GROWTH_MIN, sizeAfterGc / 2)
        : Math.max(BUSY_GROWTH_MIN, sizeAfterGc);
  }
}
