// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Tracks whether the node is idle, which means that its tunnels have recently had no pod traffic
 * and no path change. An idle node probes rarely. Thread-safe.
 */
public final class PodTrafficIdleTracker {
  /** The time until the node is idle. It exceeds the interval of the kernel's notifications. */
  static final long IDLE_AFTER_MILLIS = 45_000;

  private final LongSupplier millis;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private volatile BooleanSupplier monitored = () -> false;
  private volatile long activeAt;

  /** Creates an active instance that uses a monotonic clock in milliseconds. */
  public PodTrafficIdleTracker(LongSupplier millis) {
    this.millis = millis;
    activeAt = millis.getAsLong();
  }

  /** Sets the test for whether pod traffic is reported. Otherwise the node is never idle. */
  public void monitoredIf(BooleanSupplier test) {
    monitored = test;
  }

  /** Returns the mutable list of the callbacks that run when the idle state ends. */
  List<Runnable> listeners() {
    return listeners;
  }

  public boolean isIdle() {
    return millis.getAsLong() - activeAt >= IDLE_AFTER_MILLIS && monitored.getAsBoolean();
  }

  /** Records pod traffic or a path change. */
  public void record() {
    boolean wasIdle = isIdle();
    activeAt = millis.getAsLong();
    if (wasIdle) {
      listeners.forEach(Runnable::run);
    }
  }
}
