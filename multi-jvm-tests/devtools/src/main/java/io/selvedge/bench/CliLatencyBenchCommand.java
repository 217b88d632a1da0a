// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.ProgressPrinter;
import picocli.CommandLine.Command;

/**
 * Implements {@code selvedge bench answers}, which measures the latency of diagnostic commands such
 * as {@code status} and {@code explain}. Requires root.
 */
@Command(
        name = "answers",
        description =
                "Measure the latency of diagnostic commands in the demo lab, excluding JVM startup.",
        footer = "  selvedge bench answers --rounds 1")
final class CliLatencyBenchCommand extends AbstractBenchCommand {
    @Override
    Benchmark benchmark(GitCheckout current, ProgressPrinter progress) {
        return new CliLatencyBenchmark(current.file("examples/demo"), progress);
    }
}
