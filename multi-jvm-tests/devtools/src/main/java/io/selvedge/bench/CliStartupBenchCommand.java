// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.ProgressPrinter;
import picocli.CommandLine.Command;

/**
 * Implements {@code selvedge bench start}, which measures the startup time of the CLI using
 * commands that do almost no work.
 */
@Command(
        name = "start",
        description =
                "Measure CLI startup time, using commands that only read and a mistyped command.",
        footer = "  selvedge bench start --against HEAD~1 --rounds 20")
final class CliStartupBenchCommand extends AbstractBenchCommand {
    @Override
    Benchmark benchmark(GitCheckout current, ProgressPrinter progress) {
        return new CliStartupBenchmark(current);
    }
}
