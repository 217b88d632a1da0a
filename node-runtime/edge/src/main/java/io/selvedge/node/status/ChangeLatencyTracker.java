// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures how long changes take on this node: until the resulting plan is applied to the host and,
 * if the node was healthy before, until it is healthy again. Changes that are applied together are
 * measured from the first of them. Times are monotonic nanoseconds.
 *
 * <p>One thread reports plan events, and another thread reports tunnel health.
 */
public final class ChangeLatencyTracker {
  private static final long NONE = Long.MIN_VALUE;

  private final BooleanSupplier isHealthy;
  private final Histogram toKernel = new Histogram();
  private final Histogram toHealthy = new Histogram();
  private final AtomicLong pendingSince = new AtomicLong(NONE);
  private @Nullable Change waiting;
  private @Nullable Change inProgress;

  /**
   * A change that produced a new plan.
   *
   * @param at the time at which the change arrived
   * @param wasHealthy whether the node was healthy at that time
   */
  private record Change(long at, boolean wasHealthy) {}

  /**
   * Creates a tracker with empty histograms.
   *
   * @param isHealthy returns whether the node is currently healthy
   */
  public ChangeLatencyTracker(BooleanSupplier isHealthy) {
    this.isHealthy = isHealthy;
  }

  /** Records that a change that arrived at the given time has produced a new plan. */
  public void planned(long at) {
    if (waiting == null) {
      waiting = new Change(at, isHealthy.getAsBoolean());
    }
  }

  /** Records that a reconcile pass has started with the latest plan. */
  public void passStarted() {
    inProgress = waiting;
    waiting = null;
  }

  /** Records that the reconcile pass failed and will be retried. */
  public void passFailed() {
    if (inProgress != null) {
      waiting = inProgress;
      inProgress = null;
    }
  }

  /** Records that the reconcile pass succeeded. Nothing is measured if the pass had no new plan. */
  public void passSucceeded(long at) {
    if (inProgress != null) {
      toKernel.add(at - inProgress.at());
      if (inProgress.wasHealthy()) {
        pendingSince.compareAndSet(NONE, inProgress.at());
      }
      inProgress = null;
    }
  }

  /**
   * Returns whether a measurement is still open: a change has been applied to the host, but the
   * node has not become healthy again yet.
   */
  boolean isPending() {
    return pendingSince.get() != NONE;
  }

  /**
   * Records that the tunnels of the latest plan were probed, and completes the measurement if the
   * node is healthy.
   */
  void tunnelsProbed(long at) {
    if (isPending() && isHealthy.getAsBoolean()) {
      toHealthy.add(at - pendingSince.getAndSet(NONE));
    }
  }

  /** Returns the histogram of the time from a change until it is applied to the host. */
  public Histogram toKernel() {
    return toKernel;
  }

  /** Returns the histogram of the time from a change until the node is healthy again. */
  public Histogram toHealthy() {
    return toHealthy;
  }
}
