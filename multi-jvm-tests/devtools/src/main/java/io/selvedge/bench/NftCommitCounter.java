// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.driver.netlink.Netlink;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.lab.LabException;
import io.selvedge.lab.Netns;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Detects nftables transactions in a network namespace by polling the kernel's generation counter.
 * Subscribing to notifications instead would make each transaction more expensive.
 */
record NftCommitCounter(Netlink netlink) implements AutoCloseable {
  private static final int INET = 1;
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Duration MIN_POLL_INTERVAL = Duration.ofNanos(200_000);

  static NftCommitCounter in(Netns netns) {
    return new NftCommitCounter(netns.inside(() -> new Netlink(0)));
  }

  /**
   * Runs an action and returns the seconds from its start until the next nftables transaction, with
   * a precision of about 1%.
   */
  double untilNext(Runnable action) {
    return untilNext(action, TIMEOUT);
  }

  /**
   * Works like {@link #untilNext(Runnable)}, but repeats the action while it has no effect. The
   * result is measured from the first attempt.
   */
  double untilNext(Runnable action, Duration retryInterval) {
    try {
      int before = netlink.generation();
      var retryAt = new AtomicLong(System.nanoTime() + retryInterval.toNanos());
      return seconds(
          action,
          () -> {
            boolean committed = netlink.generation() != before;
            if (!committed && System.nanoTime() - retryAt.get() > 0) {
              retryAt.addAndGet(retryInterval.toNanos());
              action.run();
            }
            return committed;
          });
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /**
   * Runs an action and returns the seconds until the nftables chain {@code services} exists, which
   * the node creates last when it loads its service rules. Waiting for the next nftables
   * transaction would return too early, because the node also writes other tables during the load.
   */
  double untilServing(Runnable action) {
    try {
      return seconds(
          action, () -> netlink.hasChain(INET, NftTableName.SERVICES.shortName(), "services"));
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  private interface Condition {
    boolean isMet() throws IOException;
  }

  private static double seconds(Runnable action, Condition done) throws IOException {
    long start = System.nanoTime();
    action.run();
    while (!done.isMet()) {
      long waited = System.nanoTime() - start;
      if (waited > TIMEOUT.toNanos() || Thread.currentThread().isInterrupted()) {
        throw new LabException(
            "the expected nftables change did not reach the kernel before the"
                + " wait timed out or was interrupted");
      }
      LockSupport.parkNanos(Math.max(MIN_POLL_INTERVAL.toNanos(), waited / 100));
    }
    return (System.nanoTime() - start) / 1e9;
  }

  @Override
  public void close() {
    netlink.close();
  }
}
