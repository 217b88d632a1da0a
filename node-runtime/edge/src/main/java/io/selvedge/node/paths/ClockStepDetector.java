// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.node.status.MonotonicClock;
import java.time.InstantSource;

/**
 * Detects that the system clock has been stepped since this object was created. fping(8) schedules
 * its probes by the system clock. After a backward step, fping stops until the clock catches up.
 * After a forward step, fping sends every missed probe at 1,000 per second, which takes days on a
 * host that booted in 1970.
 */
final class ClockStepDetector {
    /** The smallest clock step that is detected. A smaller step affects only one or two probes. */
    private static final long STEP_MILLIS = 1_000;

    private final InstantSource wallClock;
    private final long offset;

    ClockStepDetector(InstantSource wallClock) {
        this.wallClock = wallClock;
        this.offset = offset();
    }

    boolean hasStepped() {
        return Math.abs(offset() - offset) > STEP_MILLIS;
    }

    /** Returns the offset of the system clock from the monotonic clock, in milliseconds. */
    private long offset() {
        return wallClock.millis() - MonotonicClock.nowMillis();
    }
}
