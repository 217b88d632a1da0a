// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.node.diagnostics.DiagnosticsService.Problem;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * How long one question waits for what others have to add, and what had not come by then. Owned by
 * one thread.
 */
final class QueryDeadline {
    private static final int MILLIS_MAX = 9_999;

    private final long begun = System.nanoTime();
    private final long nanos;
    private final TreeSet<String> awaited = new TreeSet<>();

    private QueryDeadline(long nanos) {
        this.nanos = nanos;
    }

    /** Until each has answered, or is given up. */
    static QueryDeadline patient() {
        return new QueryDeadline(TimeUnit.DAYS.toNanos(1));
    }

    /** From now on; a {@link Problem} for what is no such number. */
    static QueryDeadline within(String millis) {
        if (!millis.matches("\\d{1,9}") || Integer.parseInt(millis) > MILLIS_MAX) {
            throw new Problem(
                    400, "within is '%s', not 0 to %d milliseconds".formatted(millis, MILLIS_MAX));
        }
        return new QueryDeadline(TimeUnit.MILLISECONDS.toNanos(Integer.parseInt(millis)));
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
