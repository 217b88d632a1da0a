// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import org.jspecify.annotations.Nullable;

/**
 * The value of one Kubernetes status condition.
 *
 * @param reason a machine-readable reason in one word
 * @param message a human-readable explanation; must not contain values that change constantly,
 *     because every change causes a write
 * @param tunnels the tunnel counts; null for objects that have none
 */
record StatusCondition(
    Status status, String reason, String message, @Nullable TunnelCount tunnels) {
  StatusCondition(Status status, String reason, String message) {
    this(status, reason, message, null);
  }

  /** Returns whether the operator has found a failure, which needs no confirmation over time. */
  boolean isAgentFailure() {
    return reason.equals(KubeStatusConditionCalculator.AGENT_FAILED)
        || reason.equals(KubeStatusConditionCalculator.ROLLOUT_STOPPED);
  }

  /** The status of a condition, spelled as in the Kubernetes API. */
  enum Status {
    TRUE("True"),
    FALSE("False"),
    UNKNOWN("Unknown");

    private final String text;

    Status(String text) {
      this.text = text;
    }

    @Override
    public String toString() {
      return text;
    }

    static Status of(String text) {
      return text.equals("True") ? TRUE : text.equals("False") ? FALSE : UNKNOWN;
    }
  }

  /** The number of tunnels that should exist, and the number that are currently healthy. */
  record TunnelCount(int planned, int healthy) {}
}
