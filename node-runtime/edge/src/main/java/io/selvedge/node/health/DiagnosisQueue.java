// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.failure.FailureReporter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Schedules slow diagnostic tasks that send packets and run programs. Runs one task at a time, and
 * rate-limits tasks while the host is overloaded. Not thread-safe. Times are milliseconds on a
 * monotonic clock.
 */
final class DiagnosisQueue {
  /** The last-run time of a task that has never run. */
  static final long NEVER = Long.MIN_VALUE / 2;

  private final FailureReporter failure =
      new FailureReporter("diagnosis", "restart the node agent");

  /**
   * The minimum interval before an urgent task while the host is overloaded. Other tasks wait for
   * {@link #BUSY_MILLIS}.
   */
  private static final long URGENT_BUSY_MILLIS = 5_000;

  private static final long BUSY_MILLIS = 10_000;

  /**
   * The number of peers per base interval between diagnostic tasks on an overloaded host. For
   * example, 8 peers double the interval, up to a factor of 4. A node with many peers always has
   * some unreachable peers, and would otherwise diagnose constantly.
   */
  private static final int PEERS_PER_INTERVAL = 4;

  private final Executor owner;
  private final BooleanSupplier busy;
  private final LongSupplier millis;
  private final List<Request> requests = new ArrayList<>();
  private boolean running;
  private long finishedAt = NEVER;

  /** A blocking diagnostic task that returns a result. */
  @FunctionalInterface
  interface Task<T> {
    T call() throws IOException;
  }

  /**
   * A request to run a task. Urgent requests go first, followed by the task that ran longest ago.
   */
  private record Request(boolean urgent, long lastRun, Runnable start) {
    static final Comparator<Request> PRIORITY =
        Comparator.comparing(Request::urgent).reversed().thenComparingLong(Request::lastRun);
  }

  /**
   * Creates an empty queue.
   *
   * @param owner runs callbacks on the thread that owns this queue
   * @param busy reports whether the host is overloaded
   */
  DiagnosisQueue(Executor owner, BooleanSupplier busy, LongSupplier millis) {
    this.owner = owner;
    this.busy = busy;
    this.millis = millis;
  }

  /**
   * Requests a task for this round. A request that is not selected is discarded and must be
   * repeated in the next round.
   *
   * @param lastRun the time at which the same task last ran, or {@link #NEVER}
   * @param start creates the task if the request is selected
   * @param onResult receives the result if the task succeeds
   */
  <T> void request(boolean urgent, long lastRun, Supplier<Task<T>> start, Consumer<T> onResult) {
    requests.add(new Request(urgent, lastRun, () -> runAsync(start.get(), onResult)));
  }

  /**
   * Finishes a round and starts the highest-priority requested task, if the rate limit for this
   * number of peers allows it.
   */
  void endRound(int peers) {
    requests.stream()
        .min(Request.PRIORITY)
        .filter(next -> mayStart(next, peers))
        .ifPresent(next -> next.start().run());
    requests.clear();
  }

  private boolean mayStart(Request next, int peers) {
    long interval =
        (next.urgent() ? URGENT_BUSY_MILLIS : BUSY_MILLIS)
            * Math.clamp(peers / PEERS_PER_INTERVAL, 1, 4);
    return !running && (millis.getAsLong() - finishedAt >= interval || !busy.getAsBoolean());
  }

  private <T> void runAsync(Task<T> task, Consumer<T> onResult) {
    running = true;
    Thread.ofVirtual()
        .name("search")
        .start(() -> {
          Runnable result = () -> {};
          try {
            T found = task.call();
            result = () -> onResult.accept(found);
          } catch (IOException | RuntimeException failed) {
            failure.occurred("failed to diagnose a path", failed);
          } finally { // Also after an Error, because no other task can start until this
            // runs.
            var callback = result;
            owner.execute(() -> {
              running = false;
              finishedAt = millis.getAsLong();
              callback.run();
            });
          }
        });
  }
}
