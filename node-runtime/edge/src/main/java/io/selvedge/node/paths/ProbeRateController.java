// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.Backoff;
import io.selvedge.paths.liveness.ProbeReplyLog;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Controls the probe rate of a node's probers. Probers normally run at a slow rate, and switch to
 * fast mode for a short time after a probe is lost or when a new path must be verified.
 * Thread-safe.
 */
public final class ProbeRateController {
  /**
   * The interval between two probes of an address in fast mode, on a fast path. An overloaded host
   * uses at least {@link #PERIOD_MILLIS_BUSY}.
   */
  private static final int PERIOD_MILLIS = ProbeReplyLog.MIN_PROBE_GAP_MILLIS;

  private static final int PERIOD_MILLIS_BUSY = 400;

  /**
   * The minimum gap in milliseconds between any two fast probes on an overloaded host. Each address
   * is thus probed once per gap times the number of addresses, but at least every {@link
   * #PERIOD_MILLIS_MAX}.
   */
  private static final int GAP_MILLIS_BUSY = 40;

  private static final int PERIOD_MILLIS_MAX = 1_500;

  /** The number of fast probes per timeout on a slow path, which more probes would congest. */
  private static final int PROBES_PER_TIMEOUT = 8;

  /**
   * The number of probes per address in one fast burst, which is enough to distinguish a failed
   * path from a single lost probe.
   */
  static final int BURST_PROBES = 25;

  static final long FAST_MODE_MILLIS = BURST_PROBES * PERIOD_MILLIS;

  /**
   * The maximum duration of fast mode. The duration doubles when fast mode is triggered repeatedly.
   */
  static final long FAST_MODE_MILLIS_MAX = 60_000;

  private final LongSupplier millis;
  private final BooleanSupplier busy;
  private final PodTrafficIdleTracker activity;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private long since;
  private long until;
  private int period = PERIOD_MILLIS;
  private boolean everStarted;
  private int addresses;

  /**
   * Creates a rate controller that starts at the slow rate.
   *
   * @param millis a monotonic clock in milliseconds
   * @param busy reports whether the host is overloaded, in which case fast probes are slowed down
   *     because they would further delay the replies
   */
  public ProbeRateController(
      LongSupplier millis, BooleanSupplier busy, PodTrafficIdleTracker activity) {
    this.millis = millis;
    this.busy = busy;
    this.activity = activity;
  }

  /** Creates a rate controller for probers that are never idle. */
  public ProbeRateController(LongSupplier millis) {
    this(millis, () -> false, new PodTrafficIdleTracker(millis));
  }

  long nowMillis() {
    return millis.getAsLong();
  }

  boolean isIdle() {
    return activity.isIdle();
  }

  /**
   * Returns the interval in milliseconds between two probes of an address in the current fast mode.
   * All probers use the same interval, because their replies are compared.
   */
  public synchronized int periodMillis() {
    return period;
  }

  /** Returns whether the current fast mode uses a longer interval than usual. */
  synchronized boolean isSlowed() {
    return period > PERIOD_MILLIS;
  }

  /** Adjusts the total number of probed addresses by {@code delta}, which may be negative. */
  synchronized void addAddresses(int delta) {
    addresses += delta;
  }

  /**
   * Registers a callback that runs when fast mode starts or the idle state ends. There is no
   * callback for the end of fast mode; probers poll {@link #isFast}.
   */
  public void addListener(Runnable listener) {
    listeners.add(listener);
    activity.listeners().add(listener);
  }

  /** Removes a callback that was registered with {@link #addListener}. */
  public void removeListener(Runnable listener) {
    listeners.remove(listener);
    activity.listeners().remove(listener);
  }

  public synchronized boolean isFast() {
    return everStarted && millis.getAsLong() < until;
  }

  /** Switches all probers to fast mode for a short time, unless fast mode is already active. */
  public void startFastMode() {
    startFastMode(0);
  }

  /** Starts fast mode at a rate that suits a path with the given timeout in milliseconds. */
  void startFastMode(int timeoutMillis) {
    if (tryStart(timeoutMillis)) {
      listeners.forEach(Runnable::run);
    }
  }

  private synchronized boolean tryStart(int timeoutMillis) {
    if (isFast() && period == PERIOD_MILLIS) {
      return false;
    }
    long now = millis.getAsLong();
    int wanted =
        busy.getAsBoolean()
            ? Math.clamp((long) addresses * GAP_MILLIS_BUSY, PERIOD_MILLIS_BUSY, PERIOD_MILLIS_MAX)
            : PERIOD_MILLIS;
    wanted = Math.max(wanted, timeoutMillis / PROBES_PER_TIMEOUT);
    // A suspect fast path must not wait for the end of a slow path's probes.
    if (isFast() && (timeoutMillis == 0 || 2 * wanted > period)) {
      return false;
    }
    period = wanted;
    long shortest = (long) BURST_PROBES * period;
    boolean repeated = everStarted && !isFast() && now - until < FAST_MODE_MILLIS;
    long longer = Backoff.delayAfter(until - since, 1, FAST_MODE_MILLIS_MAX);
    long length = repeated ? Math.max(longer, shortest) : shortest;
    everStarted = true;
    since = now;
    until = now + length;
    return true;
  }
}
