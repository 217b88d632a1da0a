// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Runs operating system commands and waits for them to exit. Thread-safe. If the calling thread is
 * interrupted, the command and its descendants are killed and a {@link LabException} is thrown.
 */
public final class ProcessRunner {
  /** The exit code, standard output and standard error of a command. */
  public record Result(int code, String out, String err) {}

  private ProcessRunner() {}

  /**
   * Runs a command with the given standard input and returns its result, whatever the exit code.
   */
  public static Result run(List<String> command, String stdin) {
    Process process;
    try {
      process = new ProcessBuilder(command).start();
    } catch (IOException missing) {
      throw new LabException(
          "failed to run %s (%s); check that it is installed"
              .formatted(command.getFirst(), missing.getMessage()),
          missing);
    }
    try {
      var out =
          CompletableFuture.supplyAsync(() -> readText(process.getInputStream()), VIRTUAL_THREADS);
      var err =
          CompletableFuture.supplyAsync(() -> readText(process.getErrorStream()), VIRTUAL_THREADS);
      try (var in = process.getOutputStream()) {
        in.write(stdin.getBytes(StandardCharsets.UTF_8));
      } catch (IOException endedEarly) {
        // The command closed its input early. Its exit code shows whether it failed.
      }
      int code = process.waitFor();
      return new Result(code, out.join(), err.join());
    } catch (InterruptedException interrupted) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
      Thread.currentThread().interrupt();
      throw new LabException("interrupted", interrupted);
    }
  }

  /**
   * Runs a command and returns its standard output.
   *
   * @throws LabException if the exit code is not 0; the message includes the command's output
   */
  public static String runOrThrow(List<String> command, String stdin) {
    var result = run(command, stdin);
    if (result.code() != 0) {
      throw new LabException(
          "'%s' exited with code %d: %s"
              .formatted(
                  String.join(" ", command), result.code(), (result.err() + result.out()).strip()));
    }
    return result.out();
  }

  static String runOrThrow(String... command) {
    return runOrThrow(List.of(command), "");
  }

  private static final java.util.concurrent.Executor VIRTUAL_THREADS =
      task -> Thread.ofVirtual().start(task);

  private static String readText(InputStream stream) {
    try {
      return new String(stream.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException closed) {
      return "";
    }
  }
}
