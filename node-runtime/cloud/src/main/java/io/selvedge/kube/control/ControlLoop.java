// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.control;

import io.fabric8.kubernetes.client.KubernetesClientException;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.model.Backoff;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the rounds of a task while this node is the leader, until the thread is interrupted. A round
 * starts after a change, or when the previous round has asked for it. A failed round is repeated
 * with backoff.
 *
 * @param changes a semaphore that other components release to start a round
 * @param checkInterval the interval for checking the leadership and {@link Task#hasNewInput}
 * @param batchDelay the delay before each round, which batches changes that arrive close together
 * @param retries the pauses after consecutive failures
 */
public record ControlLoop(
    Task task,
    ControlLoopClock clock,
    Semaphore changes,
    Duration checkInterval,
    Duration batchDelay,
    Backoff retries)
    implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(ControlLoop.class);

  /** The number of consecutive failures that are not reported, because brief ones are normal. */
  private static final int TOLERATED_FAILURES = 2;

  private static final Duration STANDBY_INTERVAL = Duration.ofMinutes(5);

  /** The work of a loop. The loop calls all methods on its own thread. */
  public interface Task {
    boolean isLeader();

    /**
     * Runs one round, and returns the longest time until the next round.
     *
     * @param notified whether the semaphore was released since the previous round
     */
    Duration reconcile(boolean notified) throws IOException, InterruptedException;

    /** Returns whether an input has changed since the last round. Must not contact the server. */
    default boolean hasNewInput() {
      return false;
    }

    /** Reports a persistent failure. Null clears the report. */
    void reportFailure(@Nullable Throwable failure);

    /** Closes the connections after a failure, a loss of the leadership, or the last round. */
    default void disconnect() {}
  }

  /** Creates a loop whose rounds start only when the previous round has asked for it. */
  public static ControlLoop periodic(Task task, ControlLoopClock clock, Backoff retries) {
    return new ControlLoop(
        task, clock, new Semaphore(0), Duration.ofSeconds(2), Duration.ZERO, retries);
  }

  @Override
  public void run() {
    var wait = Duration.ZERO;
    var backoff = retries;
    int failures = 0;
    boolean wasLeader = false;
    try {
      while (true) {
        try {
          boolean notified = await(wait, wasLeader);
          if (task.isLeader()) {
            wasLeader = true;
            wait = task.reconcile(notified);
          } else {
            if (wasLeader) {
              task.disconnect();
            }
            wasLeader = false;
            wait = STANDBY_INTERVAL;
          }
          backoff = retries;
          failures = 0;
          task.reportFailure(null);
        } catch (IOException | RuntimeException | StackOverflowError | OutOfMemoryError failed) {
          task.disconnect();
          if (++failures > TOLERATED_FAILURES) {
            task.reportFailure(failed);
          }
          wait = waitAfter(failed, backoff.pause());
          backoff = backoff.doubled();
        }
      }
    } catch (InterruptedException _) {
      // No state needs saving, because the next leader continues from the Kubernetes objects.
    } finally {
      task.disconnect();
    }
  }

  /** Waits for a reason to start a round, and returns whether the semaphore was released. */
  private boolean await(Duration timeout, boolean wasLeader) throws InterruptedException {
    var until = clock.instant().plus(timeout);
    boolean notified = false;
    while (!notified && clock.instant().isBefore(until)) {
      var left = Duration.between(clock.instant(), until);
      if (left.compareTo(checkInterval) <= 0) {
        notified = clock.tryAcquire(changes, left);
        break;
      }
      notified = clock.tryAcquire(changes, checkInterval);
      if (task.isLeader() != wasLeader || (wasLeader && task.hasNewInput())) {
        break;
      }
    }
    clock.sleep(batchDelay);
    return changes.drainPermits() > 0 || notified;
  }

  /** Returns the pause with jitter. No change may shorten it if the server is overloaded. */
  private Duration waitAfter(Throwable failed, Duration pause) throws InterruptedException {
    var wait =
        Duration.ofMillis(
            ThreadLocalRandom.current().nextLong(pause.toMillis() / 2, pause.toMillis() + 1));
    if (failed instanceof KubernetesClientException rejected) {
      if (rejected.getCode() > 0 && !KubeApiConnectionConfig.isObjectError(rejected)) {
        clock.sleep(wait);
        return Duration.ZERO;
      }
    } else if (!(failed instanceof IOException)) {
      LOG.warn("failed to update Kubernetes objects, retrying", failed);
    }
    return wait;
  }
}
