// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import java.io.IOException;
import java.nio.file.Path;

/** A child process that keeps an H2 journal open until it is terminated. */
final class JournalLockingProcess {
  private static final String OPEN = "open";

  private JournalLockingProcess() {}

  /** Starts the process and blocks until it has opened the journal. */
  static Process fork(Path directory) throws IOException {
    var java = Path.of(System.getProperty("java.home"), "bin", "java");
    var process =
        new ProcessBuilder(
                java.toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                JournalLockingProcess.class.getName(),
                directory.toString())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    for (var line : (Iterable<String>) process.inputReader().lines()::iterator) {
      if (line.equals(OPEN)) {
        return process;
      }
    }
    throw new IOException("the child process exited before it opened the journal");
  }

  public static void main(String[] arguments) throws Exception {
    var settings = new JournalSettings.H2(Path.of(arguments[0]));
    try (var _ = JournalDatabase.open(settings, TestJournals.singleNode("other"))) {
      System.out.println(OPEN);
      // The read also returns when the parent exits, because the pipe is closed.
      var _ = System.in.read();
    }
  }
}
