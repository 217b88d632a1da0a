// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.ProgressPrinter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code selvedge bench clusters}, which measures the targets of a cluster set. */
@Command(
        name = "clusters",
        description =
                "Measure how soon other clusters follow an endpoint change and the loss of a"
                        + " cluster, and the memory of a connector that knows 100 clusters.",
        footer = {"  selvedge bench clusters -o json", "  selvedge bench clusters --failovers 100"})
final class ClusterSetBenchCommand extends AbstractBenchCommand {
    @Option(
            names = "--changes",
            paramLabel = "N",
            description =
                    "Number of times to give a pod a new address (default: ${DEFAULT-VALUE}).")
    private int changes = 100;

    @Option(
            names = "--failovers",
            paramLabel = "N",
            description =
                    "Number of times to disconnect the nearest cluster (default: ${DEFAULT-VALUE}).")
    private int failovers = 10;

    ClusterSetBenchCommand() {
        super(1);
    }

    @Override
    Benchmark benchmark(GitCheckout current, ProgressPrinter progress) {
        return new ClusterSetBenchmark(
                current.file("examples/multi-cluster"),
                Math.max(1, changes),
                Math.max(1, failovers),
                progress);
    }
}
