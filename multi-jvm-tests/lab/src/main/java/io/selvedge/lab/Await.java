// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;

/** Polls for a condition outside this process, for which no callback is available. */
public final class Await {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /**
   * The largest factor by which timeouts are extended on an overloaded host. The default is 1;
   * tests raise it with a system property.
   */
  private static final int MAX_TIMEOUT_FACTOR = Integer.getInteger("selvedge.lab.stretch", 1);

  private Await() {}

  /**
   * Polls a condition every 100 ms on the calling thread until it is true or the timeout expires,
   * and returns whether it became true. If the system property {@code selvedge.lab.stretch} is set,
   * the timeout grows with the host's load, up to that factor.
   *
   * @throws LabException if the thread is interrupted; the interrupt flag stays set
   */
  public static boolean until(Duration timeout, BooleanSupplier condition) {
    return until(timeout, Await::loadFactor, condition);
  }

  /**
   * Waits as {@link #until} does, and throws a {@link LabException} with the message on timeout.
   */
  public static void require(Duration timeout, String message, BooleanSupplier condition) {
    if (!until(timeout, condition)) {
      throw new LabException(message);
    }
  }

  /**
   * Polls a condition like {@link #until(Duration, BooleanSupplier)}, but never extends the timeout
   * because of host load.
   */
  public static boolean within(Duration timeout, BooleanSupplier condition) {
    return until(timeout, () -> 1, condition);
  }

  private static boolean until(
      Duration timeout, DoubleSupplier timeoutFactor, BooleanSupplier condition) {
    double remainingNanos = (double) timeout.toNanos();
    long lastNanos = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (Thread.currentThread().isInterrupted()) {
        throw new LabException("interrupted");
      }
      long now = System.nanoTime();
      remainingNanos -= (now - lastNanos) / timeoutFactor.getAsDouble();
      lastNanos = now;
      if (remainingNanos < 0) {
        return false;
      }
      LockSupport.parkNanos(Math.min(POLL_INTERVAL.toNanos(), (long) remainingNanos + 1));
    }
    return true;
  }

  /**
   * Returns the factor by which timeouts are currently extended. It is the host's one-minute load
   * average per CPU, limited to the range from 1 to {@code MAX_TIMEOUT_FACTOR}.
   */
  private static double loadFactor() {
    if (MAX_TIMEOUT_FACTOR <= 1) {
      return 1;
    }
    var os = ManagementFactory.getOperatingSystemMXBean();
    return Math.clamp(
        os.getSystemLoadAverage() / os.getAvailableProcessors(), 1, MAX_TIMEOUT_FACTOR);
  }

  /**
   * Sleeps for a fixed duration. Use this method only where the elapsed time is itself part of the
   * test.
   */
  public static void sleep(Duration duration) {
    within(duration, () -> false);
  }
}
