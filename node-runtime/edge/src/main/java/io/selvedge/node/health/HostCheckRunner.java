// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.model.Backoff;
import io.selvedge.model.Problem;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.ratelimit.DualTokenBucketThrottle;
import io.selvedge.ratelimit.TokenBucketRate;
import java.io.IOException;
import java.time.Instant;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Decides when one {@link PeriodicHostCheck} runs, and publishes its result as a fault of the node.
 * {@link #tick} must be called from one thread. Times are milliseconds on a monotonic clock.
 */
final class HostCheckRunner {

  private static final Logger LOG = LoggerFactory.getLogger(HostCheckRunner.class);

  /** The maximum time between runs while a fault is active, so that any fix is noticed. */
  static final long FAULTY_INTERVAL_MILLIS = 30_000;

  /** The delay before the run that confirms a fault, and the first delay after a failed run. */
  static final long RETRY_MILLIS = 2_000;

  /** The number of consecutive failed runs after which the node shows a warning. */
  private static final int FAILURES_BEFORE_WARNING = 4;

  private final String component;
  private final PeriodicHostCheck check;
  private final ActiveProblems problems;
  private final Executor executor;
  private final LongSupplier millis;

  /** Limits the runs on a host whose rules or routes change constantly to one in 10 s. */
  private final DualTokenBucketThrottle throttle =
      new DualTokenBucketThrottle(new TokenBucketRate(1, 10, 12), new TokenBucketRate(1, 2, 1));

  private @Nullable Object checkedInputs;
  private volatile boolean running;
  private volatile long dueAt;
  private boolean postponed;
  private boolean suspected;
  private int failures;

  HostCheckRunner(
      String component,
      PeriodicHostCheck check,
      ActiveProblems problems,
      Executor executor,
      LongSupplier millis) {
    this.component = component;
    this.check = check;
    this.problems = problems;
    this.executor = executor;
    this.millis = millis;
    this.dueAt = millis.getAsLong();
  }

  /** Starts a run if one is due. */
  void tick(NodeNetworkPlan plan) {
    var inputs = check.inputs(plan);
    long now = millis.getAsLong();
    postponed = !inputs.equals(checkedInputs);
    boolean triggered = postponed && throttle.left(Instant.ofEpochMilli(now)) > 0;
    if (running || !(triggered || now >= dueAt)) {
      return;
    }
    if (triggered) {
      throttle.take();
    }
    checkedInputs = inputs;
    postponed = false;
    running = true;
    executor.execute(() -> run(plan));
  }

  /** Returns whether no run is in progress, postponed, or due within the given time. */
  boolean isIdleFor(long durationMillis) {
    return !running && !postponed && dueAt - millis.getAsLong() > durationMillis;
  }

  private void run(NodeNetworkPlan plan) {
    long delay = PeriodicHostCheck.IDLE_INTERVAL_MILLIS;
    try {
      delay = publish(check.run(plan));
      failures = 0;
      problems.clear(component + "-check");
    } catch (IOException | RuntimeException failed) {
      LOG.atLevel(failures == 0 ? Level.INFO : Level.DEBUG)
          .log("failed to run the {} check: {}", component, failed.toString());
      delay = Backoff.delayAfter(RETRY_MILLIS, failures++, PeriodicHostCheck.IDLE_INTERVAL_MILLIS);
      if (failures >= FAILURES_BEFORE_WARNING) {
        problems.set(
            component + "-check",
            Problem.warning("failed to run the check: " + failed.getMessage()));
      }
    } finally {
      dueAt = millis.getAsLong() + delay;
      running = false;
    }
  }

  /** Raises or clears the fault, and returns the time until the next run. */
  private long publish(@Nullable Problem fault) {
    boolean confirmed = suspected || !check.needsConfirmation();
    suspected = fault != null;
    if (fault == null) {
      problems.clear(component);
      return check.intervalMillis();
    }
    if (!confirmed) {
      return RETRY_MILLIS;
    }
    problems.set(component, fault);
    return Math.min(FAULTY_INTERVAL_MILLIS, check.intervalMillis());
  }
}
