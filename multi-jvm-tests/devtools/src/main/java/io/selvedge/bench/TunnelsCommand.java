// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.Progress;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code selvedge bench tunnels}: how soon a connector has all its tunnels again, and at what cost
 * (Q3).
 */
@Command(
        name = "tunnels",
        description =
                "Time until a connector whose IKE daemon was killed has all its tunnels again.",
        footer = "  selvedge bench tunnels --rounds 1 --nodes 2000")
final class TunnelsCommand extends BenchmarkCommand {
    @Option(
            names = "--nodes",
            paramLabel = "N",
            description = "Edges, all behind one address (default: ${DEFAULT-VALUE}).")
    private int nodes = 2_000;

    @Option(names = "--one-daemon", description = "Without the Fabric's connectorWorkers.")
    private boolean oneDaemon;

    @Override
    Benchmark benchmark(Checkout current, Progress progress) {
        return new ManyTunnels(
                current.file("examples/standby"), new SyntheticNodes(nodes), !oneDaemon, progress);
    }
}
