// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.ProgressPrinter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code selvedge bench flood}, which measures the CPU load that one hostile node can
 * cause on its connector. Requires root.
 */
@Command(
        name = "flood",
        description =
                "Measure a connector's CPU usage while an enrolled node floods it, for each"
                        + " kind of message.",
        footer = {
            "  selvedge bench flood --rate 6000 --rounds 1",
            "  selvedge bench flood --member --rounds 1"
        })
final class FloodBenchCommand extends AbstractBenchCommand {
    @Option(
            names = "--rate",
            paramLabel = "N",
            description = "Number of messages per second (default: ${DEFAULT-VALUE}).")
    private int rate = 6_000;

    @Option(
            names = "--first",
            paramLabel = "KIND",
            description =
                    "Kind of message to send first: ${COMPLETION-CANDIDATES}"
                            + " (default: ${DEFAULT-VALUE}). The other kinds in its group"
                            + " follow. In this list, the node agent group comes first, the"
                            + " Akka cluster group starts at HANDSHAKE, and the tunnel group"
                            + " starts at STUN.")
    private FloodGenerator.Kind first = FloodGenerator.Kind.PUSH;

    @Option(
            names = "--connector",
            description = "Flood from a second connector instead of from an edge.")
    private boolean fromConnector;

    @Option(
            names = "--authority",
            description = "Flood a second connector from the node that runs the authority.")
    private boolean fromAuthority;

    @Option(
            names = "--member",
            description =
                    "Flood the host of a cluster set from a member's connector, with garbage,"
                            + " queries and exports in turn.")
    private boolean fromMember;

    @Option(
            names = "--minute",
            description = "Send only the first kind of message, for one minute.")
    private boolean oneMinute;

    @Override
    Benchmark benchmark(GitCheckout current, ProgressPrinter progress) {
        if (fromAuthority && first.component() != FloodGenerator.Component.FABRIC) {
            throw new IllegalArgumentException(
                    "--authority requires a --first kind listed before HANDSHAKE,"
                            + " because the other kinds stop the JVM that runs the authority");
        }
        if (rate < 1) {
            throw new IllegalArgumentException("--rate must be at least 1");
        }
        if (fromMember) {
            if (fromConnector || fromAuthority || oneMinute || first != FloodGenerator.Kind.PUSH) {
                throw new IllegalArgumentException(
                        "--member cannot be combined with --connector, --authority, --first or"
                                + " --minute, because it has its own sender and kinds of message");
            }
            return new ClusterFloodBenchmark(
                    current.file("examples/multi-cluster"), rate, progress);
        }
        if (fromConnector && fromAuthority) {
            throw new IllegalArgumentException(
                    "--connector and --authority cannot be combined, because only one node sends"
                            + " the flood");
        }
        return new FloodBenchmark(
                current.file(fromConnector || fromAuthority ? "examples/standby" : "examples/demo"),
                fromAuthority ? "cloud1" : fromConnector ? "cloud2" : "edge3",
                fromAuthority ? "cloud2" : "cloud1",
                rate,
                first,
                oneMinute,
                progress);
    }
}
