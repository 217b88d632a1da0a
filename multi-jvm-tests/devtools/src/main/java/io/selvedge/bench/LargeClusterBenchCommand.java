// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.ProgressPrinter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code selvedge bench kubernetes}, which measures the load that a large cluster puts
 * on its cloud node. It compares reading the desired state from Kubernetes with reading it from a
 * directory.
 */
@Command(
    name = "kubernetes",
    description =
        "Measure the time and memory needed to process a large cluster,"
            + " read from Kubernetes and from a directory.",
    footer = "  selvedge bench kubernetes --nodes 1000 --rounds 1")
final class LargeClusterBenchCommand extends AbstractBenchCommand {
  @Option(
      names = "--nodes",
      paramLabel = "N",
      description =
          "Number of offline edges to create, and of Services with ten"
              + " pods each (default: ${DEFAULT-VALUE}).")
  private int nodes = 1_000;

  @Option(
      names = "--with-edges",
      description =
          "Leave the lab's four edges running on the same CPUs while the" + " cloud node starts.")
  private boolean withEdges;

  @Override
  Benchmark benchmark(GitCheckout current, ProgressPrinter progress) {
    return new LargeClusterBenchmark(
        current.file("examples/demo"), new SyntheticNodes(nodes), withEdges, progress);
  }
}
