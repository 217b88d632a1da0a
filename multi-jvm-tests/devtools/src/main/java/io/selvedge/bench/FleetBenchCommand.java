// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.DurationArgument;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.model.EnumNames;
import io.selvedge.model.ImmutableCopies;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code selvedge bench fleet}, which runs {@link FleetBenchmark}. Requires root. */
@Command(
    name = "fleet",
    description =
        "Measure real connectors with thousands of emulated edges: the time of a change, CPU"
            + " time, memory and recovery. Then measure what an edge pays in a busy fleet.",
    footer = "  selvedge bench fleet --edges 3000 --connected 500")
final class FleetBenchCommand extends AbstractBenchCommand {
  /** The number of pod CIDRs in the cluster CIDR of the lab. */
  private static final int MAX_EDGES = 16_000;

  @Option(
      names = "--edges",
      paramLabel = "N",
      description = "Number of enrolled edges (default: ${DEFAULT-VALUE}).")
  private int edges = 10_000;

  @Option(
      names = "--connected",
      paramLabel = "N",
      description = "Number of those edges that are online (default: ${DEFAULT-VALUE}).")
  private int connected = 2_500;

  @Option(
      names = "--community",
      paramLabel = "N",
      description = "Number of edges in each Community (default: ${DEFAULT-VALUE}).")
  private int community = 100;

  @Option(
      names = "--connectors",
      paramLabel = "N",
      description = "Number of connectors (default: ${DEFAULT-VALUE}).")
  private int connectors = 1;

  @Option(
      names = "--busy-for",
      paramLabel = "DURATION",
      converter = DurationArgument.TimeoutConverter.class,
      description = "Time for which the busy connector is measured (default: 2m).")
  private Duration busyTime = Duration.ofMinutes(2);

  @Option(
      names = "--only",
      paramLabel = "ROLE",
      description = "Measure only the connector or the edge.")
  private @Nullable Measured only;

  enum Measured {
    CONNECTOR,
    EDGE;

    @Override
    public String toString() {
      return EnumNames.lower(this);
    }
  }

  FleetBenchCommand() {
    super(1);
  }

  @Override
  Benchmark benchmark(GitCheckout current, ProgressPrinter progress) {
    int maxConnected = Math.min(edges, EmulatedTunnels.MAX_SIZE);
    if (edges < 1
        || edges > MAX_EDGES
        || connected < 1
        || connected > maxConnected
        || community < 1
        || connectors < 1
        || connectors > 16) {
      throw new CommandException(
          ExitCode.USAGE,
          "--edges must be from 1 to %d, --connected from 1 to %d, --connectors from 1 to 16, and --community at least 1"
              .formatted(MAX_EDGES, maxConnected));
    }
    var connector = new FleetBenchmark(connectors, edges, connected, community, busyTime, progress);
    return build ->
        ImmutableCopies.concat(
            only == Measured.EDGE ? List.of() : connector.measure(build),
            only == Measured.CONNECTOR
                ? List.of()
                : new EdgeCostBenchmark(progress).measure(build));
  }
}
