// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import io.selvedge.cli.support.DurationArgument;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A picocli mixin that limits the time for which a command waits for Helm and for nodes. */
final class TimeoutOption {
  /** The limit for a single step if the command has no limit. */
  private static final Duration STEP = Duration.ofMinutes(5);

  private final long start = System.nanoTime();

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = DurationArgument.TimeoutConverter.class,
      description = "Exit with 1 after this time in total (default: after 5m without progress).")
  @Nullable Duration total;

  /** Returns the time for which the next step may wait, which can be negative. */
  Duration remaining() {
    return total == null ? STEP : total.minusNanos(System.nanoTime() - start);
  }

  String describeExpiry() {
    return total == null
        ? "no progress for 5 minutes"
        : "timed out after %d s".formatted(total.toSeconds());
  }
}
