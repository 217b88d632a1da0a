// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.ProgressPrinter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code selvedge bench failover}, which measures how long pod traffic is interrupted
 * when a connector fails.
 */
@Command(
    name = "failover",
    description =
        "Measure the pod traffic outage when a connector is killed or"
            + " disconnected, and the packet loss when it returns.",
    footer = "  selvedge bench failover --rounds 1 --times 50")
final class FailoverBenchCommand extends AbstractBenchCommand {
  @Option(
      names = "--times",
      paramLabel = "N",
      description =
          "Number of times to kill a connector, and to disconnect one (default:"
              + " ${DEFAULT-VALUE}).")
  private int times = 5;

  @Override
  Benchmark benchmark(GitCheckout current, ProgressPrinter progress) {
    return new FailoverBenchmark(current.file("examples/standby"), Math.max(1, times), progress);
  }
}
