// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.process;

/**
 * Returns unused heap memory to the operating system by triggering a full garbage collection after
 * the heap has grown.
 *
 * <p>The serial collector only collects and shrinks the old generation when it is full. Without
 * this class, a node would permanently retain the memory that it needed at startup or during an
 * outage. Not thread-safe.
 */
public final class HeapTrimmer {
    /**
     * The number of calls of {@link #trimIfGrown} between two checks of the heap size on an edge
     * node.
     */
    private static final int CHECK_EVERY = 10;

    private static final long GROWTH_MIN = 2 << 20;

    /**
     * The heap limit ({@code -Xmx}) in bytes below which the process is assumed to be an edge node.
     * Larger heaps belong to cloud nodes and are collected less often, because their collection
     * pauses are longer.
     */
    private static final long SMALL_HEAP_MAX = 192 << 20;

    /** The minimum growth, in bytes, that triggers a collection of a large heap. */
    private static final long LARGE_GROWTH_MIN = 32 << 20;

    private final Runtime runtime = Runtime.getRuntime();
    private final boolean small = runtime.maxMemory() < SMALL_HEAP_MAX;
    private long sizeAfterGc = small ? 0 : runtime.totalMemory();
    private int calls;

    /**
     * Triggers a full collection if the heap has grown since the last collection: by an eighth on
     * an edge node, or by half on a cloud node. A collection takes about 50 ms on an edge node.
     */
    public void trimIfGrown() {
        long grown = runtime.totalMemory() - sizeAfterGc;
        if (small
                ? (calls++ % CHECK_EVERY == 0 && grown > Math.max(GROWTH_MIN, sizeAfterGc / 8))
                : grown > Math.max(LARGE_GROWTH_MIN, sizeAfterGc / 2)) {
            System.gc();
            sizeAfterGc = runtime.totalMemory();
        }
    }
}
