// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.Progress;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code selvedge bench converge}: how soon all pods of a large Community reach each other. */
@Command(
        name = "converge",
        description =
                "Time from power-on until the pods of all edges of one Community have answered.",
        footer = "  selvedge bench converge --edges 20 --against HEAD~1")
final class ConvergeCommand extends BenchmarkCommand {
    @Option(
            names = "--edges",
            paramLabel = "N",
            description = "Edges on one LAN, all in one Community (default: ${DEFAULT-VALUE}).")
    private int edges = 20;

    @Option(
            names = "--busy",
            paramLabel = "N",
            description = "Processes that do nothing but work, beside it (default: none).")
    private int busy;

    @Override
    Benchmark benchmark(Checkout current, Progress progress) {
        return new Convergence(edges, busy, progress);
    }
}
