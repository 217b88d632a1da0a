// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import org.jspecify.annotations.Nullable;

/**
 * Whether packets of pods pass to a peer and back.
 *
 * @param provenAt when that was last shown, in milliseconds of a clock that never jumps; {@link
 *     HealthProbeHistory.Proof#NEVER} if never
 * @param fault why they do not; null while they do, or while nothing is known
 */
public record PeerHealth(String peer, Health health, long provenAt, @Nullable Fault fault) {

    /**
     * The first thing on the way that stops packets.
     *
     * @param words which one it is, and what to do about it
     */
    public record Fault(Step step, String words) {
        /** That there is no tunnel, until it is found out why. */
        public static final Fault SOUGHT =
                new Fault(Step.TUNNEL, "no tunnel stands; the reason is being looked for");
    }

    /** The steps of a packet's way, in its order. */
    public enum Step {
        /** A part of this node that fails. */
        NODE,

        /** The kernel of this machine forwards no such packet, or to nowhere. */
        ROUTE,

        /** A chain of a firewall on this machine. */
        FIREWALL,

        /** There is no tunnel. */
        TUNNEL,

        /** It leaves by the tunnel, and nothing comes back: the underlay, or the peer's machine. */
        BEYOND,

        /** Small packets pass and full ones do not. */
        MTU,

        /** None: they take the relay, where a direct path is planned. */
        DETOUR
    }
}
