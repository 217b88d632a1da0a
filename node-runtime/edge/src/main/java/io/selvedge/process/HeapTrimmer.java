// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.process;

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

    private static final long GROWTH_MIN = 2 << 20;

    /**
     * The heap limit ({@code -Xmx}) in bytes below which the process is assumed to be an edge node.
     * Larger heaps belong to cloud nodes and are collected less often, because their collection
     * pauses are longer.
     */
    private static final long SMALL_HEAP_MAX = 192 << 20;

    /** The minimum growth, in bytes, that triggers a collection of a large heap. */
    private static final long LARGE_GROWTH_MIN = 32 << 20;

    private final boolean small;
    private final LongSupplier heapBytes;
    private final Runnable collect;
    private long sizeAfterGc;
    private long sizeAtLastCheck;
    private int calls;

    public HeapTrimmer() {
        this(Runtime.getRuntime().maxMemory(), Runtime.getRuntime()::totalMemory, System::gc);
    }

    HeapTrimmer(long limitBytes, LongSupplier heapBytes, Runnable collect) {
        this.small = limitBytes < SMALL_HEAP_MAX;
        this.heapBytes = heapBytes;
        this.collect = collect;
        sizeAtLastCheck = heapBytes.getAsLong();
        sizeAfterGc = small ? 0 : sizeAtLastCheck;
    }

    /**
     * Triggers a full collection if the heap has grown since the last collection: by an eighth on
     * an edge node, or by half on a cloud node. A collection takes about 50 ms on an edge node, but
     * up to a second on a cloud node, which therefore waits until its heap has stopped growing
     * quickly.
     */
    public void trimIfGrown() {
        if (++calls % CHECK_EVERY != 0) {
            return;
        }
        long size = heapBytes.getAsLong();
        long grown = size - sizeAfterGc;
        boolean calm = size - sizeAtLastCheck < LARGE_GROWTH_MIN / 2;
        sizeAtLastCheck = size;
        if (small
                ? grown > Math.max(GROWTH_MIN, sizeAfterGc / 8)
                : calm && grown > Math.max(LARGE_GROWTH_MIN, sizeAfterGc / 2)) {
            collect.run();
            sizeAfterGc = heapBytes.getAsLong();
            sizeAtLastCheck = sizeAfterGc;
        }
    }
}
