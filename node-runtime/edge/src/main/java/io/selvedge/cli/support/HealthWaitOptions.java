// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A picocli mixin with the options of {@code status} that wait for a healthy state. */
public final class HealthWaitOptions {
  private static final Duration INTERVAL = Duration.ofMillis(500);
  private static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(5);

  @Option(
      names = "--wait",
      description =
          "Wait until everything is healthy, and then print the status. Exits with 1"
              + " after a timeout.")
  private boolean wait;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = DurationArgument.TimeoutConverter.class,
      description = "Maximum time for --wait, such as 90s (default: 5m).")
  private @Nullable Duration timeout;

  /** A health check that can be repeated. */
  @FunctionalInterface
  public interface Check {
    /** Returns what is not healthy yet, or an empty string if everything is healthy. */
    String problem() throws IOException;
  }

  public boolean isSet() {
    return wait;
  }

  /**
   * With {@code --wait}, repeats a check until it passes. A node that is unreachable is retried,
   * because it may be starting.
   *
   * @return the error to throw after the status is printed, or null if there was no timeout
   */
  public @Nullable CommandException await(Check check) throws IOException, InterruptedException {
    if (!wait) {
      if (timeout != null) {
        throw CommandException.usage("--timeout requires --wait");
      }
      return null;
    }
    var limit = Objects.requireNonNullElse(timeout, DEFAULT_TIMEOUT);
    long start = System.nanoTime();
    try (var notice = SlowCommandNotice.start("waiting for the health checks")) {
      for (var problem = run(check); !problem.isEmpty(); problem = run(check)) {
        if (Duration.ofNanos(System.nanoTime() - start).compareTo(limit) >= 0) {
          return CommandException.failed(
              "timed out after %d s: %s; for details, run: selvedge doctor"
                  .formatted(limit.toSeconds(), problem));
        }
        notice.update("waiting: " + problem);
        Thread.sleep(INTERVAL);
      }
    }
    return null;
  }

  private static String run(Check check) throws IOException {
    try {
      return check.problem();
    } catch (IOException | CommandException failed) {
      var failure = CommandFailure.of(failed);
      if (failure.code() != ExitCode.UNREACHABLE && failure.code() != ExitCode.FAILED) {
        throw failed;
      }
      return failure.message();
    }
  }
}
