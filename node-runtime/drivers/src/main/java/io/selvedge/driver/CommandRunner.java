// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import io.selvedge.driver.netlink.Netlink;
import io.selvedge.model.ImmutableCopies;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;

/**
 * Runs host programs to completion, with limits on run time and output size. Programs run with
 * {@code LC_ALL=C}, so their messages are in English. Thread-safe.
 *
 * @param prefix the words to put before every command, such as those of {@link #inNamespace}; empty
 *     for the host
 * @param timeout the maximum run time of one command
 */
public record CommandRunner(List<String> prefix, Duration timeout) {
  private static final int MAX_OUTPUT_BYTES = 32 << 20;

  /** The exit code after SIGKILL, for example for lack of memory. It answers no question. */
  private static final int KILLED = 137;

  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

  private static final String NAMESPACE_OPTION = "--net=";

  /** Runs commands in the network namespace of this process. */
  public static final CommandRunner HOST = new CommandRunner(List.of());

  public CommandRunner {
    prefix = List.copyOf(prefix);
  }

  public CommandRunner(List<String> prefix) {
    this(prefix, DEFAULT_TIMEOUT);
  }

  /** Returns a runner for the network namespace that is mounted at a path. */
  public CommandRunner inNamespace(Path namespace) {
    return new CommandRunner(
        ImmutableCopies.concat(prefix, List.of("nsenter", NAMESPACE_OPTION + namespace)), timeout);
  }

  /**
   * Runs a task in the network namespace in which this runner starts programs, and returns its
   * result. This is much cheaper than running a program there. Sockets that the task opens remain
   * in the namespace. The task must not start threads, because they would remain there too. It must
   * not wake virtual threads either, because that can start a carrier thread.
   *
   * <p>Only the namespaces of {@link #inNamespace} are recognized. Without one, the task runs on
   * the calling thread.
   */
  public <T> T call(Callable<T> task) throws IOException {
    var option = prefix.reversed().stream().filter(word -> word.startsWith(NAMESPACE_OPTION));
    var path = option.findFirst().map(word -> word.substring(NAMESPACE_OPTION.length()));
    var result =
        new FutureTask<>(() -> {
          if (path.isPresent()) {
            Netlink.enterNamespace(Path.of(path.get()));
          }
          return task.call();
        });
    try {
      if (path.isPresent()) {
        // Wait for the thread and not for the result. To wake a virtual thread that waits
        // for the result, the thread could start a carrier thread inside the namespace.
        Thread.ofPlatform().name("namespace").daemon().start(result).join();
      } else {
        result.run();
      }
      return result.get();
    } catch (OutOfMemoryError noThread) {
      throw new IOException("failed to start a thread; check the limit of tasks", noThread);
    } catch (ExecutionException failed) {
      throw failed.getCause() instanceof IOException cause
          ? cause
          : new IOException(String.valueOf(failed.getCause()), failed);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for a network namespace");
    }
  }

  /** The exit code and output of a finished program. */
  public record Output(int exit, String stdout, String stderr) {}

  /**
   * Runs a program with the given standard input and returns its standard output.
   *
   * @throws IOException if the program times out or exits with a non-zero code
   */
  public String run(String input, String... command) throws IOException {
    var output = attempt(input, List.of(command));
    if (output.exit() != 0) {
      throw failed(List.of(command), output);
    }
    return output.stdout();
  }

  /**
   * Creates an exception that reports a failed command, its exit code and the first lines of its
   * error output.
   */
  public IOException failed(List<String> command, Output output) {
    var text = output.stderr().isBlank() ? output.stdout() : output.stderr();
    var errorText = text.lines().limit(5).map(String::strip).collect(Collectors.joining("; "));
    return new IOException(
        "command '%s' failed with exit code %d: %s"
            .formatted(String.join(" ", command), output.exit(), errorText));
  }

  /** Runs a program without input, and returns its exit code instead of failing. */
  public Output attempt(String... command) throws IOException {
    return attempt("", List.of(command));
  }

  public Output attempt(String input, List<String> command) throws IOException {
    return attempt(Map.of(), input, command);
  }

  /**
   * Runs a program with the given standard input and additional environment variables. A non-zero
   * exit code is returned to the caller and is not treated as an error.
   */
  public Output attempt(Map<String, String> environment, String input, List<String> command)
      throws IOException {
    var line = ImmutableCopies.concat(prefix, command);
    var builder = new ProcessBuilder(line);
    builder.environment().put("LC_ALL", "C");
    builder.environment().putAll(environment);
    Process process = builder.start();
    try {
      var stdout = readAsync(process.getInputStream());
      var stderr = readAsync(process.getErrorStream());
      Thread.ofVirtual().name("command-input").start(() -> writeInput(process, input));
      if (!process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new IOException(
            "command '%s' timed out after %s; check whether the host is overloaded"
                .formatted(String.join(" ", command), timeout));
      }
      var output = new Output(process.exitValue(), awaitOutput(stdout), awaitOutput(stderr));
      if (output.exit() == KILLED) {
        throw failed(command, output);
      }
      return output;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while running " + line);
    } catch (ExecutionException unread) {
      throw new IOException("failed to read the output of " + command, unread.getCause());
    } catch (TimeoutException stillOpen) {
      throw new IOException(
          "command '%s' exited, but one of its child processes still has the output stream open"
              .formatted(String.join(" ", command)),
          stillOpen);
    } finally {
      process.destroyForcibly();
    }
  }

  private String awaitOutput(FutureTask<String> output)
      throws InterruptedException, ExecutionException, TimeoutException {
    return output.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
  }

  private static void writeInput(Process process, String input) {
    try (var stdin = process.getOutputStream()) {
      stdin.write(input.getBytes(StandardCharsets.UTF_8));
    } catch (IOException closedEarly) {
      // The program exited before reading all input. Its exit code and stderr give the
      // reason.
    }
  }

  private static FutureTask<String> readAsync(InputStream stream) {
    var task =
        new FutureTask<>(() -> {
          byte[] bytes = stream.readNBytes(MAX_OUTPUT_BYTES);
          if (stream.read() >= 0) {
            throw new IOException("the command output exceeds " + MAX_OUTPUT_BYTES + " bytes");
          }
          return new String(bytes, StandardCharsets.UTF_8);
        });
    Thread.ofVirtual().name("command-output").start(task);
    return task;
  }
}
