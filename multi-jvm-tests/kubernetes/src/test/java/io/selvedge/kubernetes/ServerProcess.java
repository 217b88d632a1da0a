// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A server process that is killed on {@link #close} or when this JVM exits for any reason. A
 * wrapper shell detects both by waiting on a pipe from the JVM. The server's output goes to a log
 * file.
 */
final class ServerProcess implements AutoCloseable {
  /**
   * A shell script that starts the server and kills it as soon as the JVM's end of the pipe closes.
   * A clean shutdown is unnecessary, because the server's state is discarded.
   */
  private static final String KILL_ON_EOF_SCRIPT =
      "\"$@\" & cat >/dev/null; kill -KILL $! 2>/dev/null";

  private static final int LOG_TAIL_LINES = 10;

  private final String name;
  private final Path log;
  private final Process shell;

  private ServerProcess(String name, Path log, Process shell) {
    this.name = name;
    this.log = log;
    this.shell = shell;
  }

  static ServerProcess start(Path directory, List<String> command) throws IOException {
    var name = String.valueOf(Path.of(command.getFirst()).getFileName());
    var log = directory.resolve(name + ".log");
    var shellCommand = new ArrayList<>(List.of("sh", "-c", KILL_ON_EOF_SCRIPT, "sh"));
    shellCommand.addAll(command);
    var shell =
        new ProcessBuilder(shellCommand)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
    return new ServerProcess(name, log, shell);
  }

  /** Suspends the server with SIGSTOP. Its connections stay open, but requests get no response. */
  void freeze() {
    signal("-STOP");
  }

  void thaw() {
    signal("-CONT");
  }

  /** Returns the last lines of the server's log, for use in failure messages. */
  String logTail() {
    try {
      var lines = Files.readAllLines(log);
      return "last log lines of "
          + name
          + ":\n"
          + String.join(
              "\n", lines.subList(Math.max(0, lines.size() - LOG_TAIL_LINES), lines.size()));
    } catch (IOException unreadable) {
      return "failed to read the log of " + name;
    }
  }

  private void signal(String option) {
    var command = new ArrayList<>(List.of("kill", option));
    shell
        .children()
        .filter(process -> process.info().command().orElse("").endsWith("/" + name))
        .forEach(process -> command.add(Long.toString(process.pid())));
    try {
      int code = new ProcessBuilder(command).inheritIO().start().waitFor();
      if (code != 0) {
        throw new IllegalStateException(
            "failed to send a signal to %s: %s".formatted(name, command));
      }
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  /** Kills the server and waits until it has exited. */
  @Override
  public void close() {
    var server = shell.children().toList();
    try {
      shell.getOutputStream().close();
    } catch (IOException alreadyEnded) {
      shell.destroy();
    }
    server.forEach(process -> process.onExit().join());
  }
}
