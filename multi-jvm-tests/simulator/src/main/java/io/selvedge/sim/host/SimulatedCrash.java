// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.host;

/**
 * Thrown to crash a simulated node agent between two steps. It is an {@link Error} so that only the
 * simulator catches it, and the code under test does not.
 */
public final class SimulatedCrash extends Error {
  private static final long serialVersionUID = 1;

  SimulatedCrash() {
    super("crashed", null, false, false);
  }
}
