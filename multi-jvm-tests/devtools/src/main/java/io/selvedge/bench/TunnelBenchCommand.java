// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.ProgressPrinter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code selvedge bench tunnels}, which measures how soon a connector re-establishes all
 * its tunnels, and the CPU time and memory that this takes.
 */
@Command(
    name = "tunnels",
    description =
        "Measure how soon a connector re-establishes all tunnels after its"
            + " IKE daemon is killed.",
    footer = "  selvedge bench tunnels --rounds 1 --nodes 2000")
final class TunnelBenchCommand extends AbstractBenchCommand {
  @Option(
      names = "--nodes",
      paramLabel = "N",
      description = "Number of emulated edges (default: ${DEFAULT-VALUE}).")
  private int nodes = 2_000;

  @Option(
      names = "--one-daemon",
      description = "Use a single IKE daemon instead of enabling connectorWorkers in the Fabric.")
  private boolean oneDaemon;

  @Override
  Benchmark benchmark(GitCheckout current, ProgressPrinter progress) {
    return new TunnelBenchmark(
        current.file("examples/standby"), new SyntheticNodes(nodes), !oneDaemon, progress);
  }
}
