// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

/** Thrown when the simulator detects that an invariant is violated. */
public final class InvariantViolation extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final String invariant;

  public InvariantViolation(String invariant, String explanation) {
    super(explanation, null, false, false);
    this.invariant = invariant;
  }

  /** Returns the name of the violated invariant. */
  public String invariant() {
    return invariant;
  }

  public String explanation() {
    return String.valueOf(getMessage());
  }
}
