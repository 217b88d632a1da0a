// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.Progress;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code selvedge bench kubernetes}: what a large cluster costs its cloud node, beside the same
 * from a folder.
 */
@Command(
        name = "kubernetes",
        description =
                "Time and memory for the intent of a large cluster, and for the same from a folder.",
        footer = "  selvedge bench kubernetes --nodes 1000 --rounds 1")
final class KubernetesCommand extends BenchmarkCommand {
    @Option(
            names = "--nodes",
            paramLabel = "N",
            description =
                    "Edges that are off, and as many Services of ten pods (default: ${DEFAULT-VALUE}).")
    private int nodes = 1_000;

    @Option(
            names = "--beside-edges",
            description =
                    "Have the lab's four edges share the processors while the cloud node starts.")
    private boolean besideEdges;

    @Override
    Benchmark benchmark(Checkout current, Progress progress) {
        return new LargeCluster(
                current.file("examples/demo"), new SyntheticNodes(nodes), besideEdges, progress);
    }
}
