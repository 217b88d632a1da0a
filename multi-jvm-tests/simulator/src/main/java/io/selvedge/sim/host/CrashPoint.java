// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.host;

/**
 * Counts the steps of a simulated node agent and crashes the agent at a chosen step.
 */
public final class CrashPoint {
    private long left;

    /**
     * Schedules a crash just before the {@code steps}-th step from now.
     */
    public void light(int steps) {
        left = steps;
    }

/**
     * Cancels the scheduled crash, if there is one.
     */
    public void putOut() {
        left = 0;
    }

/**
     * Counts one step of the node agent, and throws {@link Crashed} if the crash is due.
     */
    public void step() {
        if (left > 0 && --left == 0) {
            throw new Crashed();
        }
    }
}
