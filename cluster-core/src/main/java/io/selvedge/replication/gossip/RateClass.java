// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Payload.NodeGrant;

/** For how many a node speaks, and so how much a hub hears of it. */
public enum RateClass {
    EDGE,
    /** A cloud agent: keeps all scopes, and speaks for itself. */
    AGENT,
    /** One without the authority: speaks for its edges. */
    CONNECTOR,
    /** Holds the authority's key, and so decides how much work there is. */
    AUTHORITY;

    public static RateClass of(NodeGrant grant) {
        if (grant.isHub()) {
            return grant.hasAuthority() ? AUTHORITY : CONNECTOR;
        }
        return grant.isEdge() ? EDGE : AGENT;
    }

    public boolean isHub() {
        return this == CONNECTOR || this == AUTHORITY;
    }

    /** Returns whether the node throttles its traffic to cloud nodes, which enforce that rate. */
    public boolean isPaced() {
        return this != AUTHORITY;
    }
}
