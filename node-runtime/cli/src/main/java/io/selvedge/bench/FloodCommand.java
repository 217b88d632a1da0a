// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.Progress;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code selvedge bench flood}: what one hostile node costs its connector. Needs root. */
@Command(
        name = "flood",
        description = "What a connector spends on a valid node that floods it, by kind of message.",
        footer = "  selvedge bench flood --rate 6000 --rounds 1")
final class FloodCommand extends BenchmarkCommand {
    @Option(
            names = "--rate",
            paramLabel = "N",
            description = "Messages a second (default: ${DEFAULT-VALUE}).")
    private int rate = 6_000;

    @Option(
            names = "--first",
            paramLabel = "KIND",
            description =
                    "What the flood begins with: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE}). The last three are of the cluster plane, and follow each other alone.")
    private Flooder.Kind first = Flooder.Kind.PUSH;

    @Option(names = "--hub", description = "A second connector floods, and no edge.")
    private boolean hub;

    @Option(names = "--minute", description = "The first kind alone, for a minute.")
    private boolean minute;

    @Override
    Benchmark benchmark(Checkout current, Progress progress) {
        if (rate < 1) {
            throw new IllegalArgumentException("--rate must be 1 or more");
        }
        return hub
                ? new FloodedConnector(
                        current.file("examples/standby"), "cloud2", rate, first, minute, progress)
                : new FloodedConnector(
                        current.file("examples/demo"), "edge3", rate, first, minute, progress);
    }
}
