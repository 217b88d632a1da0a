// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.failure.FailureReporter;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * Logs rejected join requests with their reasons to {@code refused.log} in the authority directory.
 * The file is rotated at 1 MiB, and one older file is kept. Thread-safe.
 */
final class JoinRejectionLog {
  private final FailureReporter failure =
      new FailureReporter("join-log", "check that the disk is writable and has free space");
  private static final long MAX_FILE_BYTES = 1024 * 1024;

  private final Path file;

  JoinRejectionLog(AuthorityDirectory authority) {
    this.file = authority.path().resolve("refused.log");
  }

  /**
   * Appends an entry. A write failure, such as a full disk, is logged as a warning and does not
   * affect the rejection.
   */
  synchronized void add(Instant at, InetAddress from, String node, String reason) {
    var line =
        "%s %s as %s: %.500s"
            .formatted(at.truncatedTo(ChronoUnit.SECONDS), from.getHostAddress(), node, reason)
            .replaceAll("[^ -~]", "?");
    try {
      if (Files.exists(file) && Files.size(file) > MAX_FILE_BYTES) {
        Files.move(file, file.resolveSibling("refused.log.1"), StandardCopyOption.REPLACE_EXISTING);
      }
      Files.writeString(file, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
      failure.clear();
    } catch (IOException failed) {
      failure.occurred("failed to record a rejected join request", failed);
    }
  }
}
