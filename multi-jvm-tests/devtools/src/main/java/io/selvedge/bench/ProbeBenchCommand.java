// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.ProgressPrinter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code selvedge bench probes}, which measures how quickly tunnel health probes detect
 * a failure.
 */
@Command(
    name = "probes",
    description = "Measure the time to detect a failed tunnel and switch to the relay.",
    footer = "  selvedge bench probes --rounds 1 --times 100")
final class ProbeBenchCommand extends AbstractBenchCommand {
  @Option(
      names = "--times",
      paramLabel = "N",
      description = "Number of times to cut a path (default: ${DEFAULT-VALUE}).")
  private int times = 10;

  @Override
  Benchmark benchmark(GitCheckout current, ProgressPrinter progress) {
    return new ProbeBenchmark(current.file("examples/demo"), Math.max(1, times), progress);
  }
}
