// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.allocation;

/**
 * A node's addresses and keys that are missing from a restored journal and were recovered from the
 * node's published grant.
 */
public record RecoveredNodeAllocation(
    String uid, String name, NodeAddressAllocation allocation, NodeKeys keys) {}
