// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

/** What a node is in the fabric. A connector is a cloud node too, or a cloud agent. */
public enum Role {
    CLOUD,
    CONNECTOR,
    EDGE,

    /** A cloud agent: its pods are the cloud's, and it has no part in the authority. */
    AGENT,
    /** An edge that is trusted with the packets of its Communities, when no connector is left. */
    RELAY;

    @Override
    public String toString() {
        return name().toLowerCase(java.util.Locale.ROOT);
    }
}
