// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.Progress;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code selvedge bench failover}: for how long pods are apart when a connector goes (N7). */
@Command(
        name = "failover",
        description =
                "Time that pods are apart when a connector is killed or cut off, and what its return costs.",
        footer = "  selvedge bench failover --rounds 1 --times 50")
final class FailoverCommand extends BenchmarkCommand {
    @Option(
            names = "--times",
            paramLabel = "N",
            description = "Kills, and as many cuts (default: ${DEFAULT-VALUE}).")
    private int times = 5;

    @Override
    Benchmark benchmark(Checkout current, Progress progress) {
        return new Failovers(current.file("examples/standby"), Math.max(1, times), progress);
    }
}
