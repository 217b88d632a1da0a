// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.host;

/**
 * Crashes a simulated node agent after a chosen number of steps. A step is one side effect of the
 * agent, such as a driver operation or sending a datagram.
 */
public final class CrashInjector {
  private long stepsLeft;

  /** Schedules a crash just before the {@code steps}-th step from now. */
  public void arm(int steps) {
    stepsLeft = steps;
  }

  /** Cancels the scheduled crash, if there is one. */
  public void disarm() {
    stepsLeft = 0;
  }

  /** Counts one step of the node agent, and throws {@link SimulatedCrash} if the crash is due. */
  public void step() {
    if (stepsLeft > 0 && --stepsLeft == 0) {
      throw new SimulatedCrash();
    }
  }
}
