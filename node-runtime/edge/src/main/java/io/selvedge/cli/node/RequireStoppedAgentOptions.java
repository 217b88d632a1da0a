// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.DurationArgument;
import io.selvedge.disk.DirectoryLock;
import io.selvedge.file.SecretFile;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Option;

/** A picocli mixin for commands that must not run while the node agent on this host is running. */
final class RequireStoppedAgentOptions extends NodeConfigOption {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = DurationArgument.TimeoutConverter.class,
      description =
          "Time to wait for a stopping node agent to exit, such as 30s (default: do not wait).")
  private Duration timeout = Duration.ZERO;

  /**
   * Locks the node's data directory, which prevents the node agent from starting.
   *
   * @throws CommandException if the agent is still running after the {@code --wait} timeout
   */
  DirectoryLock lockDataDir() throws IOException {
    var directory = SecretFile.makePrivate(Files.createDirectories(settings().dataDir()));
    long deadline = System.nanoTime() + timeout.toNanos();
    while (true) {
      var lock = DirectoryLock.tryAcquire(directory);
      if (lock != null) {
        return lock;
      }
      if (System.nanoTime() - deadline >= 0) {
        throw CommandException.refused(
            "the node agent is running, so nothing was changed: run"
                + " 'systemctl stop selvedge' and try again");
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }
}
