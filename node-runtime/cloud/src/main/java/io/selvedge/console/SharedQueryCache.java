// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import io.selvedge.node.diagnostics.QueryException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Shares the results of expensive queries among all viewers, and limits the number of queries that
 * run at the same time. Equal concurrent queries run once. Failures are shared too. Thread-safe.
 */
final class SharedQueryCache<V> {
  private static final Duration QUEUE_TIMEOUT = Duration.ofSeconds(3);

  private final InstantSource clock;
  private final Duration lifetime;
  private final int costFactor;
  private final int capacity;
  private final Semaphore running;
  private final LinkedHashMap<Object, Result<V>> results = new LinkedHashMap<>();

  private static final class Result<V> {
    private final CompletableFuture<V> value = new CompletableFuture<>();
    private volatile Instant expires = Instant.MAX;
  }

  SharedQueryCache(InstantSource clock, Duration lifetime, int capacity, int maxRunning) {
    this(clock, lifetime, 0, capacity, maxRunning);
  }

  /**
   * Creates a store in which the results of slow queries remain valid for longer.
   *
   * @param costFactor the multiple of a query's duration that is added to the lifetime
   */
  SharedQueryCache(
      InstantSource clock, Duration lifetime, int costFactor, int capacity, int maxRunning) {
    this.costFactor = costFactor;
    this.clock = clock;
    this.lifetime = lifetime;
    this.capacity = capacity;
    this.running = new Semaphore(maxRunning, true);
  }

  /**
   * Returns the stored result for a key, or runs the query on the calling thread.
   *
   * @throws QueryException if too many other queries are running
   */
  V get(Object key, Supplier<V> query) {
    var created = new Result<V>();
    var result = register(key, created);
    if (result.equals(created)) {
      run(query, result);
    }
    try {
      return result.value.join();
    } catch (CompletionException failed) {
      throw failed.getCause() instanceof RuntimeException cause ? cause : failed;
    }
  }

  synchronized void clear() {
    results.clear();
  }

  private synchronized Result<V> register(Object key, Result<V> created) {
    var now = clock.instant();
    results.values().removeIf(each -> !now.isBefore(each.expires));
    var result = results.computeIfAbsent(key, _ -> created);
    if (results.size() > capacity) {
      results.pollFirstEntry();
    }
    return result;
  }

  private void run(Supplier<V> query, Result<V> result) {
    var validFor = Duration.ZERO;
    try {
      if (!running.tryAcquire(QUEUE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new QueryException(
            429, "the console is busy with other queries: try again in a few seconds");
      }
      try {
        validFor = lifetime;
        var started = clock.instant();
        var value = query.get();
        var cost = Duration.between(started, clock.instant());
        validFor = lifetime.plus(cost.multipliedBy(costFactor));
        result.value.complete(value);
      } finally {
        running.release();
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      result.value.completeExceptionally(interrupted);
    } catch (RuntimeException | Error failed) {
      result.value.completeExceptionally(failed);
    } finally {
      result.expires = clock.instant().plus(validFor);
    }
  }
}
