// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

/**
 * How far a comparison has got. Each step leaves a part of what a neighbour may cost, and may be
 * sent, to those that follow: else two that differ much would spend all on beginning, again and
 * again, and never come to a record.
 */
enum SyncPhase {
    /** Which scopes differ. */
    SCOPES(4),
    /** Which parts of one. */
    BUCKETS(3),
    /** Which slots. */
    SLOTS(1);

    private final int eighths;

    SyncPhase(int eighths) {
        this.eighths = eighths;
    }

    /** What has to be left of an allowance for such a step. */
    long reserve(long whole) {
        return whole * eighths / 8;
    }
}
