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
 * Delays joining the Akka cluster while the host is overloaded, so that tunnel setup gets the CPU first. The wait ends when the load drops, when the paths to all peers are stable, or when it times out.
 * @param busy returns whether the host is overloaded
 * @param paths returns the current paths to the peers
 * @param patience the interval between checks, which is also the minimum time for which the paths must be stable
 */
public record ClusterJoinGate(BooleanSupplier busy, Supplier<Paths> paths, Duration patience) {
    /**
     * The maximum number of intervals to wait without a new direct path. The limit is needed because paths may flap indefinitely.
     */
    private static final int PATIENCES_MAX = 12;

    /**
     * The paths must be stable for one additional interval per this many peers.
     */
    private static final int PEERS = 8;

    /**
     * Blocks until the node may join the Akka cluster or the thread is interrupted.
     */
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
