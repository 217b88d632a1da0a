// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import java.time.Instant;
import java.time.InstantSource;

/**
 * A clock that never jumps, whoever sets the machine's: for how long ago something was, within one
 * process. It knows no dates.
 */
public enum SteadyClock implements InstantSource {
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
