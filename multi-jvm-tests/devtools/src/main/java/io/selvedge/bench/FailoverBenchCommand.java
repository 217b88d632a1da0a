// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.ProgressPrinter;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code selvedge bench failover}, which measures how long pod traffic is interrupted
 * when a connector fails, and how long changes wait when an authority fails.
 */
@Command(
    name = "failover",
    description =
        "Measure the pod traffic outage when a connector is killed or disconnected, and the time"
            + " until a change works when one of three authority nodes loses power.",
    footer = "  selvedge bench failover --only connector --times 50")
final class FailoverBenchCommand extends AbstractBenchCommand {
  @Option(
      names = "--times",
      paramLabel = "N",
      description =
          "Number of times to kill a connector, and to disconnect one (default:"
              + " ${DEFAULT-VALUE}).")
  private int times = 5;

  @Option(
      names = "--only",
      paramLabel = "ROLE",
      description = "Measure only the failure of a connector, or of an authority.")
  private @Nullable Role only;

  private enum Role {
    CONNECTOR,
    AUTHORITY;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  FailoverBenchCommand() {
    super(1);
  }

  @Override
  Benchmark benchmark(GitCheckout current, ProgressPrinter progress) {
    var connectors =
        new FailoverBenchmark(current.file("examples/standby"), Math.max(1, times), progress);
    var authorities =
        new AuthorityFailoverBenchmark(current.file("examples/high-availability"), progress);
    return switch (only) {
      case null ->
          build ->
              Stream.concat(connectors.measure(build).stream(), authorities.measure(build).stream())
                  .toList();
      case CONNECTOR -> connectors;
      case AUTHORITY -> authorities;
    };
  }
}
