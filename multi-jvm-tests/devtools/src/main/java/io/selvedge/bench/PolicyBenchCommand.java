// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ProgressPrinter;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code selvedge bench policy}, which measures the targets for network policies. */
@Command(
    name = "policy",
    description =
        "Measure the latency, memory and connection rate of an edge with 1,000 network"
            + " policies, and count the forbidden packets of starting pods.",
    footer = {
      "  selvedge bench policy -o json",
      "  selvedge bench policy --local-pods 10 --starts 40 --settle-seconds 0"
    })
final class PolicyBenchCommand extends AbstractBenchCommand {
  @Option(
      names = "--policies",
      paramLabel = "N",
      description = "Number of network policies (default: ${DEFAULT-VALUE}).")
  private int policies = 1_000;

  @Option(
      names = "--pods",
      paramLabel = "N",
      description = "Number of pods that the edge knows (default: ${DEFAULT-VALUE}).")
  private int pods = 5_000;

  @Option(
      names = "--local-pods",
      paramLabel = "N",
      description = "Number of pods on the edge (default: ${DEFAULT-VALUE}).")
  private int localPods = 100;

  @Option(
      names = "--changes",
      paramLabel = "N",
      description = "Number of changes of each kind to time (default: ${DEFAULT-VALUE}).")
  private int changes = 100;

  @Option(
      names = "--starts",
      paramLabel = "N",
      description = "Number of pod starts (default: ${DEFAULT-VALUE}).")
  private int starts = 1_000;

  @Option(
      names = "--moves",
      paramLabel = "N",
      description = "Number of new addresses for a peer (default: ${DEFAULT-VALUE}).")
  private int moves = 10;

  @Option(
      names = "--slices",
      paramLabel = "N",
      description = "Number of connection rate samples per edge (default: ${DEFAULT-VALUE}).")
  private int slices = 20;

  @Option(
      names = "--settle-seconds",
      paramLabel = "N",
      description = "Idle seconds before memory is read (default: ${DEFAULT-VALUE}).")
  private int settleSeconds = 75;

  PolicyBenchCommand() {
    super(1);
  }

  @Override
  Benchmark benchmark(GitCheckout current, ProgressPrinter progress) {
    requireRange("--policies", policies, 20, 10_000);
    requireRange("--local-pods", localPods, SyntheticPolicies.FIRST_IDLE_POD + 1, 200);
    requireRange("--pods", pods, localPods + 2, 15_000);
    requireRange("--changes", changes, 1, 5_000);
    requireRange("--starts", starts, 1, 100_000);
    requireRange("--moves", moves, 1, 1_000);
    requireRange("--slices", slices, 1, 1_000);
    requireRange("--settle-seconds", settleSeconds, 0, 3_600);
    return new PolicyBenchmark(
        new PolicyBenchmark.Size(policies, pods, localPods, changes, starts, moves, slices),
        Duration.ofSeconds(settleSeconds),
        progress);
  }

  private static void requireRange(String option, int value, int min, int max) {
    if (value < min || value > max) {
      throw new LabException(
          ExitCode.USAGE, "%s must be from %d to %d".formatted(option, min, max));
    }
  }
}
