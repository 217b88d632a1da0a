// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;

/**
 * Polls for a condition outside this process, for which no callback is available.
 */
public final class Await {
    private static final Duration PAUSE = Duration.ofMillis(100);

    /**
     * The largest factor by which timeouts are extended on an overloaded host. The default is 1; tests raise it with a system property.
     */
    private static final int STRETCH_MAX = Integer.getInteger("selvedge.lab.stretch", 1);

    private Await() {}

    /**
     * Polls a condition until it is true or the timeout expires, and returns whether it became true. The timeout may be extended while the host is overloaded.
     * @throws LabException if the thread is interrupted; the interrupt flag stays set
     */
    public static boolean until(Duration patience, BooleanSupplier condition) {
        return until(patience, Await::crowding, condition);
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
     * Polls a condition like {@link #until(Duration, BooleanSupplier)}, but never extends the timeout because of host load.
     */
    public static boolean within(Duration time, BooleanSupplier condition) {
        return until(time, () -> 1, condition);
    }

    private static boolean until(
            Duration patience, DoubleSupplier stretch, BooleanSupplier condition) {
        double left = (double) patience.toNanos();
        long counted = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (Thread.currentThread().isInterrupted()) {
                throw new LabException("interrupted");
            }
            long now = System.nanoTime();
            left -= (now - counted) / stretch.getAsDouble();
            counted = now;
            if (left < 0) {
                return false;
            }
            LockSupport.parkNanos(PAUSE.toNanos());
        }
        return true;
    }

    /**
     * Returns the one-minute load average per CPU, limited to the range from 1 to the maximum timeout factor.
     */
    private static double crowding() {
        if (STRETCH_MAX <= 1) {
            return 1;
        }
        var machine = ManagementFactory.getOperatingSystemMXBean();
        return Math.clamp(
                machine.getSystemLoadAverage() / machine.getAvailableProcessors(), 1, STRETCH_MAX);
    }

    /**
     * Sleeps for a fixed duration. Use this method only where the elapsed time is itself part of the test.
     */
    public static void pass(Duration duration) {
        within(duration, () -> false);
    }
}
