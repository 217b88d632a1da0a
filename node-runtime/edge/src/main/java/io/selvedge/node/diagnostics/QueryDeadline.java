// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The deadline of one diagnostic query for responses from other nodes. Also records which responses
 * missed the deadline. Not thread-safe.
 */
final class QueryDeadline {
  private final long startedAt = System.nanoTime();
  private final long nanos;
  private final TreeSet<String> pending = new TreeSet<>();

  /** Starts the deadline now. Without a timeout, only the timeouts of the single queries apply. */
  QueryDeadline(@Nullable Integer timeout) {
    this.nanos =
        timeout == null ? TimeUnit.DAYS.toNanos(1) : TimeUnit.MILLISECONDS.toNanos(timeout);
  }

  long nanosLeft() {
    return Math.max(0, nanos - (System.nanoTime() - startedAt));
  }

  /**
   * Waits for a response until the deadline. If it is late, returns empty and lists its name in
   * {@link #pending}; the request itself is not cancelled.
   */
  <T> Optional<T> await(String name, CompletionStage<T> answer) {
    var future = answer.thenApply(Optional::of).toCompletableFuture();
    long left = nanosLeft();
    var result =
        left == 0
            ? future.getNow(Optional.empty())
            : future.completeOnTimeout(Optional.empty(), left, TimeUnit.NANOSECONDS).join();
    if (result.isEmpty()) {
      pending.add(name);
    }
    return result;
  }

  /** Acquires a permit, and returns whether it was acquired before the deadline. */
  boolean acquire(Semaphore permits) {
    try {
      return nanosLeft() > 0 && permits.tryAcquire(nanosLeft(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  List<String> pending() {
    return List.copyOf(pending);
  }
}
