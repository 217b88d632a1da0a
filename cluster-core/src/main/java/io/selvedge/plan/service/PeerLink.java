// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

/**
 * How the way to a peer is taken to be: steadier than what probes say.
 *
 * @param distance as in {@link io.selvedge.model.PeerLatencies}
 * @param since when either became so, in milliseconds of a clock that never jumps
 */
public record PeerLink(State state, int distance, long since) {
    /** Of a peer of which nothing is known against it. */
    public static final PeerLink SOUND = new PeerLink(State.SOUND, 0, 0);

    /** From the best to the worst. */
    public enum State {
        SOUND,
        /** It loses packets, or has only just come back. */
        SHAKY,
        /** Nothing has passed for a moment: it may be that a path is being changed. */
        FALLEN,
        DEAD
    }
}
