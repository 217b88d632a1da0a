// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.ProgressPrinter;
import picocli.CommandLine.Command;

/**
 * Implements {@code selvedge bench footprint}, which measures the resources that an idle edge uses
 * on its host. Requires root.
 */
@Command(
    name = "footprint",
    description =
        "Measure the memory, threads, CPU time and jar size of an idle edge in the" + " demo lab.",
    footer = "  selvedge bench footprint --against HEAD~1 --rounds 5")
final class FootprintBenchCommand extends AbstractBenchCommand {
  @Override
  Benchmark benchmark(GitCheckout current, ProgressPrinter progress) {
    return new FootprintBenchmark(current.file("examples/demo"), progress);
  }
}
