// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.ProgressPrinter;
import picocli.CommandLine.Command;

/**
 * Implements {@code selvedge bench throughput}, which measures how much Selvedge reduces tunnel
 * throughput compared with plain strongSwan.
 */
@Command(
        name = "throughput",
        description =
                "Measure TCP throughput from an edge pod to the cloud, and compare"
                        + " it with plain strongSwan on the same path.",
        footer = "  selvedge bench throughput --rounds 1")
final class ThroughputBenchCommand extends AbstractBenchCommand {
    @Override
    Benchmark benchmark(GitCheckout current, ProgressPrinter progress) {
        return new ThroughputBenchmark(current.file("examples/demo"), progress);
    }
}
