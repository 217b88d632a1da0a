// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import java.time.Instant;
import java.time.InstantSource;

/**
 * A monotonic clock that is not affected by changes to the host's clock. Its instants are only
 * meaningful for measuring elapsed time within one process, and are not dates.
 */
public enum MonotonicClock implements InstantSource {
  CLOCK;

  /** Returns the monotonic time in milliseconds. Only differences between values have meaning. */
  public static long nowMillis() {
    return System.nanoTime() / 1_000_000;
  }

  @Override
  public Instant instant() {
    return Instant.EPOCH.plusNanos(System.nanoTime());
  }
}
