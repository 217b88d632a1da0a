// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.LabException;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;

/** Implements {@code selvedge bench throughput}. */
@Command(
    name = "throughput",
    description =
        "Measure the CPU time, throughput and round trip of traffic between pods, and"
            + " compare them with libipsec, Nebula and wireguard-go.",
    footer = "  selvedge bench throughput -o json")
final class ThroughputBenchCommand extends AbstractBenchCommand {
  ThroughputBenchCommand() {
    super(1);
  }

  @Override
  Benchmark benchmark(GitCheckout current, ProgressPrinter progress) {
    var sources = current.file("multi-jvm-tests/devtools/src/main");
    var wireguard = current.file("target/wireguard-go");
    progress.print("building wireguard-go");
    // Go keeps the compiled packages in its cache and does not rebuild a current program.
    ProcessRunner.runOrThrow(
        List.of(
            "env",
            "-C",
            sources.resolve("go/wireguard").toString(),
            "CGO_ENABLED=0",
            "GOFLAGS=-buildvcs=false",
            "GOTOOLCHAIN=auto",
            "GOWORK=off",
            go(),
            "build",
            "-o",
            wireguard.toString(),
            "tool"),
        "");
    return new ThroughputBenchmark(sources.resolve("throughput"), wireguard, progress);
  }

  private static String go() {
    return Stream.of((System.getenv("PATH") + ":/usr/local/go/bin").split(":", -1))
        .map(directory -> Path.of(directory, "go"))
        .filter(Files::isRegularFile)
        .findFirst()
        .orElseThrow(
            () -> new LabException("building wireguard-go requires Go; install Go 1.27 or later"))
        .toString();
  }
}
