// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import io.selvedge.node.status.StatusBoard.Paths;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Has what only tells of the fabric wait for what makes it, on a machine that has more to do than
 * it can: for a moment, and until all peers are reached by paths that stay as they are.
 *
 * @param busy whether the machine has more to do than it can
 * @param paths how peers are reached now
 * @param patience for how long they have to
 */
record LastInLine(BooleanSupplier busy, Supplier<Paths> paths, Duration patience) {
    /** Of all waiting: paths may come and go for ever. */
    private static final int PATIENCES_MAX = 12;

    /** Returns when it is the caller's turn, or the thread was interrupted. */
    void await() {
        var before = paths.get();
        boolean more = true;
        for (int i = 0; i < PATIENCES_MAX && more && busy.getAsBoolean(); i++) {
            LockSupport.parkNanos(this, patience.toNanos());
            var now = paths.get();
            more =
                    (!now.equals(before) || !now.complete())
                            && !Thread.currentThread().isInterrupted();
            before = now;
        }
    }
}
