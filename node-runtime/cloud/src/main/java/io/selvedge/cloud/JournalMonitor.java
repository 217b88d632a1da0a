// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import io.selvedge.model.Problem;
import io.selvedge.node.status.ActiveProblems;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reports a fault when the journal's database file has been closed after a failed write. Runs until
 * interrupted.
 *
 * <p>Only a new process can reopen the file. As soon as the disk has free space, this task
 * therefore throws, which terminates the node so that it restarts. Tunnels stay up in the meantime.
 *
 * @param closedDirectory supplies the directory of the journal file if the file is closed, and null
 *     otherwise
 */
record JournalMonitor(Supplier<@Nullable Path> closedDirectory, ActiveProblems problems)
    implements Runnable {
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(3);
  private static final long MIN_FREE_BYTES = 16 << 20;

  @Override
  public void run() {
    try {
      while (true) {
        Thread.sleep(CHECK_INTERVAL);
        check();
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  void check() {
    var directory = closedDirectory.get();
    if (directory == null) {
      return;
    }
    if (directory.toFile().getUsableSpace() >= MIN_FREE_BYTES) {
      throw new IllegalStateException(
          ("the journal in %s was closed after a failed write, and the"
                  + " node must restart to reopen it")
              .formatted(directory));
    }
    problems.set(
        "journal",
        Problem.error("the disk is full", "free some space")
            .withDetails("the authority applies no changes until it can write to " + directory));
  }
}
