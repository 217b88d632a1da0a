// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.cluster;

import io.selvedge.node.status.StatusRegistry.Paths;
import io.selvedge.paths.PeerPath.Way;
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
public record ClusterJoinGate(BooleanSupplier busy, Supplier<Paths> paths, Duration patience) {
    /** Of waiting without a path more: they may come and go for ever. */
    private static final int PATIENCES_MAX = 12;

    /** Peers for which paths have to stay as they are for one patience more. */
    private static final int PEERS = 8;

    /** Returns when it is the caller's turn, or the thread was interrupted. */
    public void await() {
        var before = paths.get();
        long most = 0;
        int calm = 0;
        for (int vain = 0;
                vain < PATIENCES_MAX
                        && calm <= before.peers().size() / PEERS
                        && busy.getAsBoolean()
                        && !Thread.currentThread().isInterrupted();
                vain++) {
            LockSupport.parkNanos(this, patience.toNanos());
            var now = paths.get();
            calm = now.equals(before) && now.complete() ? calm + 1 : 0;
            if (direct(now) > most) {
                most = direct(now);
                vain = 0;
            }
            before = now;
        }
    }

    private static long direct(Paths paths) {
        return paths.peers().values().stream()
                .filter(path -> path.way() == Way.DIRECT || path.way() == Way.LAN)
                .count();
    }
}
