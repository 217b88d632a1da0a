// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.ratelimit.FloodLimits;
import java.time.Instant;

/**
 * What a neighbour has been sent of late because it asked, in bytes. To catch up it may need its
 * whole share of the records, as fast as that goes, and again what was lost; beyond twice that it
 * gets a trickle. Owned by one thread.
 */
final class ResponseBudget {
    /** Forgiven each second: a dozen datagrams, and its share in ten minutes. */
    private static final long TRICKLE = FloodLimits.RESPONSE_BYTES.tokens();

    private static final long SHARE_SECONDS = 600;

    /** For comparisons, however small its share. */
    private static final long SLACK = FloodLimits.RESPONSE_BYTES.burst();

    private long owed;
    private long share;
    private long forgivenAt;

    /** Notes a datagram, or a slot that may take one of its own, with so many bytes of records. */
    void add(int recordBytes) {
        owed += SignedDatagram.COST_MIN + recordBytes;
    }

    /** Notes that it may hear of so many records, of so many bytes in all. */
    void share(long records, long bytes) {
        share = records * SignedDatagram.COST_MIN + bytes;
    }

    /** Whether it may be answered. */
    boolean isBearable(Instant now) {
        return left(now) > 0;
    }

    /** The same, with enough left for the steps that follow. */
    boolean affords(SyncPhase step, Instant now) {
        return left(now) > step.reserve(SLACK);
    }

    boolean isForgiven(Instant now) {
        return left(now) == SLACK + 2 * share;
    }

    private long left(Instant now) {
        long millis = Math.clamp(now.toEpochMilli() - forgivenAt, 0, 2_000 * SHARE_SECONDS);
        owed = Math.max(0, owed - millis * (TRICKLE + share / SHARE_SECONDS) / 1_000);
        forgivenAt = now.toEpochMilli();
        return SLACK + 2 * share - owed;
    }
}
