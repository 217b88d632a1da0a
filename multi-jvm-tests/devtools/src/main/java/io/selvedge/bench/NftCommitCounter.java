// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.driver.netlink.Netlink;
import io.selvedge.driver.nft.service.NftServiceTable;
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
record NftCommitCounter(Netlink netlink) implements AutoCloseable {
    private static final int INET = 1;
    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final Duration PAUSE_MIN = Duration.ofNanos(200_000);

    static NftCommitCounter in(Netns netns) {
        return new NftCommitCounter(netns.inside(() -> new Netlink(0)));
    }

    /** Seconds from the beginning of a cause until the next one is made, to a hundredth of them. */
    double untilNext(Runnable cause) {
        try {
            int before = netlink.generation();
            return seconds(cause, () -> netlink.generation() != before);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /**
     * Likewise, until the table of services has its rules, which come last. Nothing is counted
     * here: in so long a time a node also writes other tables.
     */
    double untilServing(Runnable cause) {
        try {
            return seconds(cause, () -> netlink.hasChain(INET, NftServiceTable.NAME, "services"));
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private interface Question {
        boolean holds() throws IOException;
    }

    private static double seconds(Runnable cause, Question done) throws IOException {
        long start = System.nanoTime();
        cause.run();
        while (!done.holds()) {
            long waited = System.nanoTime() - start;
            if (waited > PATIENCE.toNanos() || Thread.currentThread().isInterrupted()) {
                throw new LabException("a change has not reached the kernel");
            }
            LockSupport.parkNanos(Math.max(PAUSE_MIN.toNanos(), waited / 100));
        }
        return (System.nanoTime() - start) / 1e9;
    }

    @Override
    public void close() {
        netlink.close();
    }
}
