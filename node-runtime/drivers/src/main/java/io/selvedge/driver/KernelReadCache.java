// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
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

    private final LongSupplier revision;
    private @Nullable T value;
    private long valueRevision;
    private long readAt;

    /** Reads the state from the kernel. */
    @FunctionalInterface
    public interface KernelReader<T> {
        T read() throws IOException;
    }

    /**
     * Creates an empty cache.
     *
     * @param revision returns a number that differs from all earlier results if the state has
     *     changed before the call
     */
    public KernelReadCache(LongSupplier revision) {
        this.revision = revision;
    }

    /** Returns the cached result if it is still valid, and otherwise calls the reader. */
    public T get(KernelReader<T> reader) throws IOException {
        long current = revision.getAsLong();
        long now = System.nanoTime();
        if (value == null || current != valueRevision || now - readAt > MAX_AGE_NANOS) {
            value = null;
            value = reader.read();
            valueRevision = current;
            readAt = now;
        }
        return value;
    }

    /** Discards the result. A driver calls this method before it changes the state itself. */
    public void clear() {
        value = null;
    }
}
