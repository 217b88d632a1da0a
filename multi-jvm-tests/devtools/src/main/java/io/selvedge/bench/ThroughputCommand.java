// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.Progress;
import picocli.CommandLine.Command;

/** {@code selvedge bench throughput}: what Selvedge takes away of what its tunnels can carry. */
@Command(
        name = "throughput",
        description =
                "TCP from an edge's pod to the cloud, beside bare strongSwan on the same path.",
        footer = "  selvedge bench throughput --rounds 1")
final class ThroughputCommand extends BenchmarkCommand {
    @Override
    Benchmark benchmark(Checkout current, Progress progress) {
        return new Throughput(current.file("examples/demo"), progress);
    }
}
