// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.authority.files.AuthorityFiles;
import io.selvedge.failure.FailureReporter;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Makes a standby authority node the active one when the cluster singleton moves to it.
 *
 * <p>Like a Kubernetes controller that loses its lease, a node that loses the role exits, so that
 * no state of that time survives. Its tunnels stay up.
 */
final class ActiveRole {
  /** Keeps the copy of a standby so recent that a failover writes only a few files. */
  private static final Duration DOWNLOAD_INTERVAL = Duration.ofMinutes(5);

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  /** Less than the time after which another node takes over from a suspended process. */
  private static final Duration LEASE = Duration.ofSeconds(10);

  /** Lets the heartbeats of the other nodes arrive after a short pause of this process. */
  private static final int OUTVOTED_CHECKS = 3;

  private final FailureReporter failure = FailureReporter.ofAuthority();
  private final Semaphore changes = new Semaphore(0);
  private volatile boolean elected;
  private volatile long confirmedAt = System.nanoTime();

  void setElected(boolean now) {
    elected = now;
    changes.release();
  }

  /**
   * Applies the rule of the split brain resolver, for which the lowest address breaks a tie.
   *
   * @param reachable whether this node reaches each member, in the order of their addresses
   */
  static boolean isMinority(List<Boolean> reachable) {
    int lead = 2 * Collections.frequency(reachable, false) - reachable.size();
    return lead > 0 || (lead == 0 && reachable.indexOf(false) == 0);
  }

  /** Returns false after a pause of the process, until the database has confirmed the role. */
  boolean isConfirmed() {
    return System.nanoTime() - confirmedAt < LEASE.toNanos();
  }

  /**
   * Runs until the thread is interrupted, and throws after the role was lost.
   *
   * @param isOutvoted whether the members that this node cannot reach are about to replace it. The
   *     split brain resolver would stop this node only at about the time when they do.
   */
  void run(
      AuthorityFiles files, BooleanSupplier isOutvoted, Runnable activate, Runnable deactivate) {
    try {
      while (!tryToActivate(files, activate)) {
        var _ =
            changes.tryAcquire(
                (elected ? CHECK_INTERVAL : DOWNLOAD_INTERVAL).toMillis(), TimeUnit.MILLISECONDS);
      }
      // An unreachable database blocks the check for seconds.
      var ownership = Thread.startVirtualThread(() -> confirmWhileOwner(files));
      try {
        for (int outvoted = 0; elected && ownership.isAlive() && outvoted < OUTVOTED_CHECKS; ) {
          var _ = changes.tryAcquire(CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
          outvoted = isOutvoted.getAsBoolean() ? outvoted + 1 : 0;
        }
      } finally {
        ownership.interrupt();
      }
      deactivate.run();
      Thread.sleep(LEASE); // A node that shuts down loses the role too, and interrupts this thread.
      throw new IllegalStateException("another node may have become the active authority");
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean tryToActivate(AuthorityFiles files, Runnable activate) {
    boolean takesOver = elected;
    try {
      if (takesOver) {
        files.store().claim();
      }
      files.download();
      if (takesOver && files.isReplacingKey()) {
        files.upload();
      }
      failure.clear();
      if (takesOver) {
        confirmedAt = System.nanoTime();
        activate.run();
      }
      return takesOver;
    } catch (IOException failed) {
      if (takesOver) {
        failure.retrying("failed to become the active authority", failed);
      }
      return false;
    }
  }

  private void confirmWhileOwner(AuthorityFiles files) {
    try {
      while (confirm(files)) {
        Thread.sleep(CHECK_INTERVAL);
      }
    } catch (InterruptedException _) {
      // The role has ended.
    }
  }

  /** Returns false if another node has the role. The operator continues during an outage. */
  private boolean confirm(AuthorityFiles files) {
    try {
      if (!files.store().isOwner()) {
        return false;
      }
    } catch (IOException _) {
      if (!isConfirmed()) {
        return true;
      }
    }
    confirmedAt = System.nanoTime();
    return true;
  }
}
