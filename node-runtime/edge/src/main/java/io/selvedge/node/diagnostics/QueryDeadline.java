// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * How long one question waits for what others have to add, and what had not come by then. Owned by
 * one thread.
 */
final class QueryDeadline {
    private final long begun = System.nanoTime();
    private final long nanos;
    private final TreeSet<String> awaited = new TreeSet<>();

    /**
     * Starts the deadline now. Without a timeout, only the timeouts of the single queries apply.
     */
    QueryDeadline(@Nullable Duration timeout) {
        this.nanos = timeout == null ? TimeUnit.DAYS.toNanos(1) : timeout.toNanos();
    }

    long nanosLeft() {
        return Math.max(0, nanos - (System.nanoTime() - begun));
    }

    /** Empty when it comes too late; it goes on then, and is {@link #awaited} by that name. */
    <T> Optional<T> await(String name, CompletionStage<T> answer) {
        var coming = answer.thenApply(Optional::of).toCompletableFuture();
        long left = nanosLeft();
        var came =
                left == 0
                        ? coming.getNow(Optional.empty())
                        : coming.completeOnTimeout(Optional.empty(), left, TimeUnit.NANOSECONDS)
                                .join();
        if (came.isEmpty()) {
            awaited.add(name);
        }
        return came;
    }

    /** Whether it got one of the places in time. */
    boolean acquire(Semaphore places) {
        try {
            return nanosLeft() > 0 && places.tryAcquire(nanosLeft(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    List<String> awaited() {
        return List.copyOf(awaited);
    }
}
