// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.ProgressPrinter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code selvedge bench converge}, which measures how soon all pods of a large Community
 * can reach each other.
 */
@Command(
        name = "converge",
        description =
                "Measure the time from node startup until the pods of all edges in"
                        + " a Community reach each other.",
        footer = "  selvedge bench converge --edges 20 --against HEAD~1")
final class ConvergenceBenchCommand extends AbstractBenchCommand {
    @Option(
            names = "--edges",
            paramLabel = "N",
            description =
                    "Number of edges, all on one LAN and in one Community (default:"
                            + " ${DEFAULT-VALUE}).")
    private int edges = 20;

    @Option(
            names = "--busy",
            paramLabel = "N",
            description =
                    "Number of busy-loop processes to run as background CPU load (default: none).")
    private int busy;

    @Override
    Benchmark benchmark(GitCheckout current, ProgressPrinter progress) {
        return new ConvergenceBenchmark(edges, busy, progress);
    }
}
