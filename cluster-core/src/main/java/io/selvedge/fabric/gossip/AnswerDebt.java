// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.fabric.gossip;

import io.selvedge.fabric.index.RecordSet;
import java.time.Instant;

/**
 * What a neighbour has been sent of late because it asked, in bytes. To catch up it may need all
 * that is held, as fast as that goes, and some of it twice; who asks for more asks for the same
 * again and again, and gets a trickle. Owned by one thread.
 */
final class AnswerDebt {
    /** Forgiven each second: a dozen datagrams, and all that is held in ten minutes. */
    static final long TRICKLE = 12L * SignedDatagram.COST_MIN;

    private static final long ALL_IN_SECONDS = 600;

    /** For comparisons, however little is held. */
    static final long SLACK = 64L * SignedDatagram.COST_MIN;

    private long owed;
    private long forgivenAt;

    /** Notes a datagram, or a slot that may take one of its own, with so many bytes of records. */
    void add(int recordBytes) {
        owed += SignedDatagram.COST_MIN + recordBytes;
    }

    boolean isExcessive(RecordSet held, Instant now) {
        long all = held.bytes() + (long) held.size() * SignedDatagram.COST_MIN;
        long millis = Math.clamp(now.toEpochMilli() - forgivenAt, 0, 2_000 * ALL_IN_SECONDS);
        owed = Math.max(0, owed - millis * (TRICKLE + all / ALL_IN_SECONDS) / 1_000);
        forgivenAt = now.toEpochMilli();
        return owed > SLACK + 2 * all;
    }
}
