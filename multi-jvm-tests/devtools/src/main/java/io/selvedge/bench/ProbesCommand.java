// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.Progress;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code selvedge bench probes}: what it costs to know that a tunnel carries, and what it buys. */
@Command(
        name = "probes",
        description = "Bytes of probes on idle tunnels, and time until one that died is noticed.",
        footer = "  selvedge bench probes --rounds 1 --times 100")
final class ProbesCommand extends BenchmarkCommand {
    @Option(names = "--times", paramLabel = "N", description = "Cuts (default: ${DEFAULT-VALUE}).")
    private int times = 10;

    @Override
    Benchmark benchmark(Checkout current, Progress progress) {
        return new IdleProbes(current.file("examples/demo"), Math.max(1, times), progress);
    }
}
