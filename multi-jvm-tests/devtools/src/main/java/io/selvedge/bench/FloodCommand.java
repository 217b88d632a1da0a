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
                    "What the flood begins with: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE}). The others of its plane follow: that of the cluster begins at HANDSHAKE, that of tunnels at STUN.")
    private Flooder.Kind first = Flooder.Kind.PUSH;

    @Option(names = "--hub", description = "A second connector floods, and no edge.")
    private boolean hub;

    @Option(
            names = "--authority",
            description = "The node that holds the authority floods a second connector.")
    private boolean authority;

    @Option(names = "--minute", description = "The first kind alone, for a minute.")
    private boolean minute;

    @Override
    Benchmark benchmark(Checkout current, Progress progress) {
        if (authority && first.plane() != Flooder.Plane.FABRIC) {
            throw new IllegalArgumentException(
                    "--authority goes with the kinds before HANDSHAKE: the others end its JVM");
        }
        if (rate < 1) {
            throw new IllegalArgumentException("--rate must be 1 or more");
        }
        if (hub && authority) {
            throw new IllegalArgumentException("one node floods: give --hub or --authority");
        }
        return new FloodedConnector(
                current.file(hub || authority ? "examples/standby" : "examples/demo"),
                authority ? "cloud1" : hub ? "cloud2" : "edge3",
                authority ? "cloud2" : "cloud1",
                rate,
                first,
                minute,
                progress);
    }
}
