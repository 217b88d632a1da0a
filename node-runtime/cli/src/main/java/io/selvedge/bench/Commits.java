// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.driver.netlink.Netlink;
import io.selvedge.lab.LabException;
import io.selvedge.lab.Netns;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * The transactions of nftables in one network namespace, as the kernel counts them. Listening would
 * make each dearer.
 */
record Commits(Netlink netlink) implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final Duration PAUSE_MIN = Duration.ofNanos(200_000);

    static Commits in(Netns netns) {
        return new Commits(netns.inside(() -> new Netlink(0)));
    }

    /** Seconds from the beginning of a cause until so many are made, to a hundredth of them. */
    double seconds(int transactions, Runnable cause) {
        try {
            int before = netlink.generation();
            long start = System.nanoTime();
            cause.run();
            while (netlink.generation() - before < transactions) {
                long waited = System.nanoTime() - start;
                if (waited > PATIENCE.toNanos() || Thread.currentThread().isInterrupted()) {
                    throw new LabException("a change has not reached the kernel");
                }
                LockSupport.parkNanos(Math.max(PAUSE_MIN.toNanos(), waited / 100));
            }
            return (System.nanoTime() - start) / 1e9;
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    @Override
    public void close() {
        netlink.close();
    }
}
