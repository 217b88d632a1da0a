// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.plan.PeerPlan;

/**
 * A peer to which packets go in vain.
 *
 * @param way that of pods' packets
 * @param fell whether an answer ever came by it: else it may only have begun
 */
record UnreachablePeer(PeerPlan peer, Kind kind, ProbeTarget way, boolean fell) {
    /** What is missing. */
    enum Kind {
        TUNNEL,
        ANSWERS,

        /** Though probes are answered. */
        TCP,

        /** Likewise. */
        UDP,

        /** A direct path that is planned: the relay carries. */
        SHORTCUT
    }

    /**
     * Whose reason is found at once: of all nodes that are to come by themselves and do not, this
     * one knows no more than what it does to any of them.
     */
    String key() {
        var connection = peer.connection();
        return kind == Kind.TUNNEL && connection != null && !connection.initiator()
                ? ""
                : peer.name();
    }
}
