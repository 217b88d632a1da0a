// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * How much may be gone at once before somebody has to confirm that it was meant: one object always,
 * and more while they are a small part of all.
 */
final class RemovalLimit {
    private final double part;
    private final Duration atOnce;
    private final Deque<Instant> removals = new ArrayDeque<>();

    /**
     * @param part of all objects, from 0 to 1
     * @param atOnce what lies no further apart counts together
     */
    RemovalLimit(double part, Duration atOnce) {
        this.part = part;
        this.atOnce = atOnce;
    }

    static RemovalLimit none() {
        return new RemovalLimit(1, Duration.ZERO);
    }

    /** Whether there is none: then nobody need wait to see how many go. */
    boolean letsAll() {
        return part >= 1;
    }

    /**
     * Whether so many may go now; then they count as gone.
     *
     * @param present how many there are, with these
     */
    boolean lets(int going, int present, Instant now) {
        while (!removals.isEmpty() && removals.getFirst().isBefore(now.minus(atOnce))) {
            removals.removeFirst();
        }
        int gone = removals.size() + going;
        if (gone > Math.max(1, (int) (part * (present + removals.size())))) {
            return false;
        }
        for (int i = 0; i < going; i++) {
            removals.addLast(now);
        }
        return true;
    }
}
