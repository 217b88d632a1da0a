// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import java.util.function.LongSupplier;

/**
 * When this host's own network is due for a look: when it may have changed, and now and then,
 * whoever tells of changes or does not. Owned by one thread.
 */
public final class AddressScanSchedule {
    /** So many times it is not due, at most. */
    static final int RESTS = 29;

    private final LongSupplier changes;
    private long seen = Long.MIN_VALUE;
    private int rests;

    /**
     * @param changes grows when the host's devices, addresses or routes may have become others
     */
    public AddressScanSchedule(LongSupplier changes) {
        this.changes = changes;
    }

    /** Asked once a second; when it is, whoever asks looks. */
    public boolean isDue() {
        long now = changes.getAsLong();
        if (now == seen && rests < RESTS) {
            rests++;
            return false;
        }
        seen = now;
        rests = 0;
        return true;
    }

    /** The last look saw nothing. */
    public void failed() {
        seen = Long.MIN_VALUE;
    }
}
