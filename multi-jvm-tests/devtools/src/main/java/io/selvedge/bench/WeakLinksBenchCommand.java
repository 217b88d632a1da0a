// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.ProgressPrinter;
import io.selvedge.model.ImmutableCopies;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code selvedge bench weak-links}. One round takes about 30 minutes. */
@Command(
    name = "weak-links",
    description =
        "Measure the traffic of an idle edge, the extra loss and the refused connections on weak"
            + " links, the outage when an edge gets a new address, and the delay during uploads.",
    footer = "  selvedge bench weak-links --against HEAD~1 -o json")
final class WeakLinksBenchCommand extends AbstractBenchCommand {
  @Option(
      names = "--seconds",
      paramLabel = "N",
      description = "Duration of each link profile (default: ${DEFAULT-VALUE}).")
  private int seconds = 60;

  @Option(
      names = "--times",
      paramLabel = "N",
      description = "Number of new addresses at each loss rate (default: ${DEFAULT-VALUE}).")
  private int times = 10;

  @Option(
      names = "--uploads-only",
      description = "Measure only the uploads, in about eight minutes.")
  private boolean uploadsOnly;

  WeakLinksBenchCommand() {
    super(1);
  }

  @Override
  Benchmark benchmark(GitCheckout current, ProgressPrinter progress) {
    var uploads = new LoadedUplinkBenchmark(current.file("examples/uplink"), progress);
    var rest =
        new WeakLinksBenchmark(
            current.file("examples/weak-links"),
            Duration.ofSeconds(Math.max(1, seconds)),
            Math.clamp(times, 1, 100),
            progress);
    return uploadsOnly
        ? uploads
        : build -> ImmutableCopies.concat(rest.measure(build), uploads.measure(build));
  }
}
