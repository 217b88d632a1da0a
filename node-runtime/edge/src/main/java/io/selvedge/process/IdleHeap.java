// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.process;

/**
 * Gives memory back that the heap holds and no longer needs. The serial collector cleans the old
 * generation, and shrinks it, only when that is full: a node would keep for ever what its start, or
 * an hour of trouble, has taken. Used by one thread.
 */
public final class IdleHeap {
    /** Looks between two of the heap's size. */
    private static final int EVERY = 10;

    private static final long GROWTH_MIN = 2 << 20;

    /** Above what edges may take: a cloud node's heap is for work, and its pauses are longer. */
    private static final long SMALL = 192 << 20;

    /** Of a heap that is not small. */
    private static final long LARGE_GROWTH_MIN = 32 << 20;

    private final Runtime runtime = Runtime.getRuntime();
    private final boolean small = runtime.maxMemory() < SMALL;
    private long left = small ? 0 : runtime.totalMemory();
    private int looks;

    /**
     * Collects when the heap grew by an eighth since the last time, a cloud node's by half; that
     * takes an edge some 50 ms.
     */
    public void look() {
        long grown = runtime.totalMemory() - left;
        if (small
                ? (looks++ % EVERY == 0 && grown > Math.max(GROWTH_MIN, left / 8))
                : grown > Math.max(LARGE_GROWTH_MIN, left / 2)) {
            System.gc();
            left = runtime.totalMemory();
        }
    }
}
