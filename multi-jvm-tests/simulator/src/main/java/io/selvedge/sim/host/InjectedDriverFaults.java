// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.host;

import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The faults injected into one simulated driver. The driver can fail halfway, apply half of a
 * change but report success, or fail to respond. Each fault is requested in advance for a number of
 * calls.
 */
public final class InjectedDriverFaults {
  private final CrashInjector crashPoint;
  private int failures;
  private int falseSuccesses;
  private int queryFailures;
  private boolean partial;
  private boolean detected;
  private @Nullable BooleanSupplier appliedCheck;

  public InjectedDriverFaults(CrashInjector crashPoint) {
    this.crashPoint = crashPoint;
  }

  /** Makes the next {@code times} changes fail after half of their operations. */
  public void failNext(int times) {
    failures = times;
  }

  /** Makes the next {@code times} changes report success after only half of their operations. */
  public void fakeSuccessNext(int times) {
    falseSuccesses = times;
  }

  /** Makes the next {@code times} queries to the driver fail as if the host did not respond. */
  public void failQueriesNext(int times) {
    queryFailures = times;
  }

  /** Cancels all injected faults that have not occurred yet. */
  public void clear() {
    failures = 0;
    falseSuccesses = 0;
    queryFailures = 0;
  }

  /** Returns whether the driver reported success for a change that is still not fully applied. */
  public boolean hasFalseSuccess() {
    var check = appliedCheck;
    if (check != null && check.getAsBoolean()) {
      appliedCheck = null;
    }
    return appliedCheck != null;
  }

  /**
   * Returns whether the driver falsely reported success and the node agent has not read the actual
   * state since.
   */
  public boolean hasUndetectedFault() {
    return hasFalseSuccess() && !detected;
  }

  /**
   * Called before the node agent reads the driver's complete state. Marks any earlier false success
   * report as detected, because the read shows that the change is missing.
   *
   * @throws IOException if a query failure has been injected
   */
  public void beforeObserve() throws IOException {
    beforeQuery();
    detected = true;
  }

  /**
   * Called before each query to the driver.
   *
   * @throws IOException if a query failure has been injected
   */
  public void beforeQuery() throws IOException {
    if (queryFailures > 0) {
      queryFailures--;
      throw new IOException("the host does not respond (injected fault)");
    }
  }

  /**
   * Starts a change and returns how many of its operations the driver will perform: half of them if
   * a fault is pending, otherwise all.
   */
  public int startChange(int operations) {
    partial = failures > 0 || falseSuccesses > 0;
    return partial ? operations / 2 : operations;
  }

  /** Called before each driver operation, so that the node agent can crash at that point. */
  public void step() {
    crashPoint.step();
  }

  /**
   * Completes the change that {@link #startChange} started.
   *
   * @param isApplied returns whether the host has the complete change
   * @throws IOException if a partial failure has been injected
   */
  public void finishChange(int operations, BooleanSupplier isApplied) throws IOException {
    if (!partial || operations == 0) {
      appliedCheck = null;
      return;
    }
    partial = false;
    if (failures > 0) {
      failures--;
      throw new IOException("the change failed halfway (injected fault)");
    }
    falseSuccesses--;
    appliedCheck = isApplied;
    detected = false;
  }
}
