// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.sim.net.VirtualTimeScheduler;
import java.time.Instant;
import java.time.InstantSource;

/**
 * The clocks of a simulated host: a wall clock that can jump and drift, and a monotonic clock that
 * can only drift.
 */
public final class SimNodeClock implements InstantSource {
  static final long START_EPOCH_MILLIS = 1_767_225_600_000L;

  private final VirtualTimeScheduler timeline;
  private long base;
  private long driftSetAt;
  private long offset;
  private int perMille;

  SimNodeClock(VirtualTimeScheduler timeline) {
    this.timeline = timeline;
  }

  void jump(long millis) {
    offset += millis;
  }

  void drift(int newPerMille) {
    base = monotonicMillis();
    driftSetAt = timeline.now();
    perMille = newPerMille;
  }

  /**
   * Returns the monotonic time in milliseconds, which is not affected by jumps of the wall clock.
   */
  public long monotonicMillis() {
    long elapsed = timeline.now() - driftSetAt;
    return base + elapsed + elapsed * perMille / 1_000;
  }

  /** Returns the monotonic time as an instant, which the node uses to measure elapsed time. */
  Instant monotonic() {
    return Instant.ofEpochMilli(monotonicMillis());
  }

  @Override
  public Instant instant() {
    return Instant.ofEpochMilli(START_EPOCH_MILLIS + offset + monotonicMillis());
  }
}
