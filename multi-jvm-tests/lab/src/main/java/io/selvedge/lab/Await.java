// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;

/** Waiting for something outside this process, which cannot call back. */
public final class Await {
    private static final Duration PAUSE = Duration.ofMillis(100);

    /** How many times as long patience lasts on a crowded machine, at most: tests raise it. */
    private static final int STRETCH_MAX = Integer.getInteger("selvedge.lab.stretch", 1);

    private Await() {}

    /** Whether it became true while patience lasted. An interrupt throws, and stays pending. */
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

    /** The same by the clock, however crowded the machine is. */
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

    /** How many wait for each processor, of late. */
    private static double crowding() {
        if (STRETCH_MAX <= 1) {
            return 1;
        }
        var machine = ManagementFactory.getOperatingSystemMXBean();
        return Math.clamp(
                machine.getSystemLoadAverage() / machine.getAvailableProcessors(), 1, STRETCH_MAX);
    }

    /** Lets time pass that is itself what is tested. */
    public static void pass(Duration duration) {
        within(duration, () -> false);
    }
}
