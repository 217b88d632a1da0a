// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.ratelimit.FloodLimits;
import java.time.Instant;

/**
 * Limits the bytes sent to a neighbour in response to its requests. To catch up, a neighbour may fetch all the records that it replicates at full speed, and fetch them once more to cover losses. Beyond that it is throttled to a low rate. Not thread-safe.
 */
final class ResponseBudget {
    /**
     * The base refill rate: 12 datagrams per second. In addition, the size of the neighbour's records is refilled every ten minutes.
     */
    private static final long TRICKLE = FloodLimits.RESPONSE_BYTES.tokens();

    private static final long SHARE_SECONDS = 600;

    /**
     * The minimum budget, which lets even a neighbour with few records run comparisons.
     */
    private static final long SLACK = FloodLimits.RESPONSE_BYTES.burst();

    private long owed;
    private long share;
    private long forgivenAt;

    /**
     * Charges one datagram, or one slot that may need its own datagram, with the given size of records.
     */
    void add(int recordBytes) {
        owed += SignedDatagram.COST_MIN + recordBytes;
    }

    /**
     * Sizes the budget by the number and total size of the records that the neighbour may replicate.
     */
    void share(long records, long bytes) {
        share = records * SignedDatagram.COST_MIN + bytes;
    }

    /**
     * Returns whether any budget remains for responding to the neighbour.
     */
    boolean isBearable(Instant now) {
        return left(now) > 0;
    }

    /**
     * Returns whether enough budget remains for a sync phase and the phases after it.
     */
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
