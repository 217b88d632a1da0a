// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.host;

import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The faults injected into one simulated driver. The driver can fail halfway, apply half of a change but report success, or fail to respond. Each fault is requested in advance for a number of calls.
 */
public final class InjectedFaults {
    private final CrashPoint fuse;
    private int failures;
    private int lies;
    private int silences;
    private boolean half;
    private boolean seen;
    private @Nullable BooleanSupplier truth;

    public InjectedFaults(CrashPoint fuse) {
        this.fuse = fuse;
    }

/**
     * Makes the next {@code times} changes fail after half of their operations.
     */
    public void failNext(int times) {
        failures = times;
    }

/**
     * Makes the next {@code times} changes report success after only half of their operations.
     */
    public void lieNext(int times) {
        lies = times;
    }

    /**
     * Makes the next {@code times} queries to the driver fail as if the host did not respond.
     */
    public void blindNext(int times) {
        silences = times;
    }

/**
     * Cancels all injected faults that have not occurred yet.
     */
    public void cease() {
        failures = 0;
        lies = 0;
        silences = 0;
    }

    /**
     * Returns whether the driver reported success for a change that is still not fully applied.
     */
    public boolean isLying() {
        var isTrue = truth;
        if (isTrue != null && isTrue.getAsBoolean()) {
            truth = null;
        }
        return truth != null;
    }

    /**
     * Returns whether the driver falsely reported success and the node agent has not read the actual state since.
     */
    public boolean isUndetected() {
        return isLying() && !seen;
    }

    /**
     * Notes that the node agent reads the driver's complete state, which reveals any false success report.
     * @throws IOException if a query failure has been injected
     */
    public void observing() throws IOException {
        answering();
        seen = true;
    }

    /**
     * Called before each query to the driver.
     * @throws IOException if a query failure has been injected
     */
    public void answering() throws IOException {
        if (silences > 0) {
            silences--;
            throw new IOException("the host does not respond (injected fault)");
        }
    }

    /**
     * Starts a change and returns how many of its operations the driver will perform: half of them if a fault is pending, otherwise all.
     */
    public int doable(int operations) {
        half = failures > 0 || lies > 0;
        return half ? operations / 2 : operations;
    }

    /**
     * Called before each driver operation, so that the node agent can crash at that point.
     */
    public void step() {
        fuse.step();
    }

    /**
     * Completes the change that {@link #doable} started.
     * @param isDone returns whether the host has the complete change
     * @throws IOException if a partial failure has been injected
     */
    public void done(int operations, BooleanSupplier isDone) throws IOException {
        if (!half || operations == 0) {
            truth = null;
            return;
        }
        half = false;
        if (failures > 0) {
            failures--;
            throw new IOException("the change failed halfway (injected fault)");
        }
        lies--;
        truth = isDone;
        seen = false;
    }
}
