// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

/**
 * Spaces the looks of a connector with many peers: to list its associations costs the IKE daemon
 * the square of their number, in the very minutes when it has them all to make. Owned by one
 * thread; times are milliseconds of a clock that never jumps.
 */
final class SaPollThrottle {
    /** Of fewer, a look takes some hundredths of a second. */
    private static final int MANY = 256;

    /** A pause is so many times as long as the look before it took. */
    private static final int REST = 9;

    private static final long PAUSE_MAX_MILLIS = 10_000;

    private long due = Long.MIN_VALUE;

    boolean isDue(long now) {
        return now >= due;
    }

    /**
     * @param standing how many tunnels it has found
     */
    void looked(long standing, long from, long until) {
        due = standing < MANY ? until : until + Math.min(REST * (until - from), PAUSE_MAX_MILLIS);
    }
}
