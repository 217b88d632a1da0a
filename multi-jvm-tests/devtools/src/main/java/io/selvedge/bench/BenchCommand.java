// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.cli.support.CommandGroup;
import picocli.CommandLine.Command;

/** Implements {@code selvedge bench}, the parent command of all benchmarks. */
@Command(
    name = "bench",
    subcommands = {
      FootprintBenchCommand.class,
      ProbeBenchCommand.class,
      FailoverBenchCommand.class,
      WeakLinksBenchCommand.class,
      TunnelBenchCommand.class,
      FleetBenchCommand.class,
      ThroughputBenchCommand.class,
      LargeClusterBenchCommand.class,
      ServiceBenchCommand.class,
      DnsBenchCommand.class,
      PolicyBenchCommand.class,
      JmhCommand.class
    },
    description = "Run benchmarks on this build, and optionally compare it with an earlier commit.",
    footer = "  selvedge bench footprint --against HEAD~1")
public final class BenchCommand extends CommandGroup {}
