// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.node.status.SteadyClock;
import java.time.InstantSource;

/**
 * Notices that the machine's clock was set since. fping(8) times its probes by that clock: set
 * back, it falls silent until the time has come again; set ahead, it makes up for every probe that
 * was due since, a thousand a second, which takes days for a machine that woke in 1970.
 */
final class ClockStepDetector {
    /** Less costs a probe or two. */
    private static final long STEP_MILLIS = 1_000;

    private final InstantSource wall;
    private final long ahead;

    ClockStepDetector(InstantSource wall) {
        this.wall = wall;
        this.ahead = ahead();
    }

    boolean wasSet() {
        return Math.abs(ahead() - ahead) > STEP_MILLIS;
    }

    /** Of a clock that never jumps. */
    private long ahead() {
        return wall.millis() - SteadyClock.nowMillis();
    }
}
