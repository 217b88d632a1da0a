// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.sim.net.Timeline;
import java.time.Instant;
import java.time.InstantSource;

/**
 * The clocks of a simulated host: a wall clock that can jump and drift, and a monotonic clock that can only drift.
 */
public final class NodeClock implements InstantSource {
    private static final long BEGINNING = 1_767_225_600_000L;

    private final Timeline timeline;
    private long base;
    private long read;
    private long offset;
    private int perMille;

    NodeClock(Timeline timeline) {
        this.timeline = timeline;
    }

    void jump(long millis) {
        offset += millis;
    }

    void drift(int wanted) {
        base = steadyMillis();
        read = timeline.now();
        perMille = wanted;
    }

    /**
     * Returns the monotonic time in milliseconds, which is not affected by jumps of the wall clock.
     */
    public long steadyMillis() {
        long passed = timeline.now() - read;
        return base + passed + passed * perMille / 1_000;
    }

    /**
     * Returns the monotonic time as an instant, which the node uses to measure elapsed time.
     */
    Instant steady() {
        return Instant.ofEpochMilli(steadyMillis());
    }

    @Override
    public Instant instant() {
        return Instant.ofEpochMilli(BEGINNING + offset + steadyMillis());
    }
}
