// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.ProgressPrinter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code selvedge bench reboot}, which measures how soon the pods of an edge are
 * reachable again after a power loss.
 */
@Command(
        name = "reboot",
        description =
                "Measure the time from the start of a rebooted edge until its pods are reachable.",
        footer = "  selvedge bench reboot --against HEAD~1")
final class RebootBenchCommand extends AbstractBenchCommand {
    @Option(
            names = "--busy",
            paramLabel = "N",
            description =
                    "Number of busy-loop processes to run as background CPU load"
                            + " (default: ${DEFAULT-VALUE}).")
    private int busy = 2;

    @Override
    Benchmark benchmark(GitCheckout current, ProgressPrinter progress) {
        return new RebootBenchmark(current.file("examples/demo"), busy);
    }
}
