// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ProgressPrinter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code selvedge bench console}. */
@Command(
        name = "console",
        description = "Measure the response times of the web console with 10,000 simulated nodes.",
        footer = {"  selvedge bench console", "  selvedge bench console --nodes 1000 -o json"})
final class ConsoleBenchCommand extends AbstractBenchCommand {
    private static final int MAX_NODES = 60_000;

    @Option(
            names = "--nodes",
            paramLabel = "N",
            description = "Number of edges, a multiple of 10 (default: ${DEFAULT-VALUE}).")
    private int nodes = 10_000;

    @Option(
            names = "--heap",
            paramLabel = "MIB",
            description = "Heap of the cloud node in MiB (default: ${DEFAULT-VALUE}).")
    private int heap = 256;

    ConsoleBenchCommand() {
        super(1);
    }

    @Override
    Benchmark benchmark(GitCheckout current, ProgressPrinter progress) {
        if (nodes < 1 || nodes > MAX_NODES || nodes % SyntheticAuditLog.SITE_SIZE != 0) {
            throw new LabException(
                    ExitCode.USAGE,
                    "--nodes must be a multiple of 10 from 10 to %d".formatted(MAX_NODES));
        }
        return new ConsoleBenchmark(nodes, heap, progress);
    }
}
