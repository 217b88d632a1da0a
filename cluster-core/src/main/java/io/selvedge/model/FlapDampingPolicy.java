// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

/**
 * A flap-damping policy that sets how long a failed connector, uplink or path must be healthy
 * before it is used again. This hold-down time doubles with each failure that follows soon after a
 * recovery, and returns to the minimum after a stable period. All values have the same unit, such
 * as milliseconds or probe rounds.
 *
 * @param min the hold-down time after an isolated failure
 * @param max the upper limit of the hold-down time
 * @param stablePeriod the time in use from which a failure is treated as isolated
 */
public record FlapDampingPolicy(long min, long max, long stablePeriod) {
  /**
   * Returns the hold-down time after a failure.
   *
   * @param previous the hold-down time before this failure, or 0 if there was none
   * @param uptime the time between the last recovery and this failure
   */
  public long afterFailure(long previous, long uptime) {
    return previous == 0 || uptime >= stablePeriod ? min : Backoff.delayAfter(previous, 1, max);
  }
}
