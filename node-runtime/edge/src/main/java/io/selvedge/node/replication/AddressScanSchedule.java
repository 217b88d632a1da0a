// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import java.util.function.LongSupplier;

/**
 * Decides when to rescan the host's addresses and routes: after a change notification, and
 * periodically in case a notification was missed. Not thread-safe.
 */
public final class AddressScanSchedule {
    /** The maximum number of consecutive calls of {@link #isDue} that return false. */
    static final int MAX_SKIPS = 29;

    private final LongSupplier changes;
    private long lastCount = Long.MIN_VALUE;
    private int skipped;

    /**
     * Creates a schedule whose first scan is due immediately.
     *
     * @param changes a counter that increases whenever the host's interfaces, addresses or routes
     *     may have changed
     */
    public AddressScanSchedule(LongSupplier changes) {
        this.changes = changes;
    }

    /**
     * Returns whether a scan is due, in which case the caller must scan. Expected to be called once
     * per second.
     */
    public boolean isDue() {
        long now = changes.getAsLong();
        if (now == lastCount && skipped < MAX_SKIPS) {
            skipped++;
            return false;
        }
        lastCount = now;
        skipped = 0;
        return true;
    }

    /** Records that the last scan failed, so that the next scan is due immediately. */
    public void failed() {
        lastCount = Long.MIN_VALUE;
    }
}
