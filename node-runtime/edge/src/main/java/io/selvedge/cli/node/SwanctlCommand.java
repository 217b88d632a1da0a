// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.driver.ipsec.CharonSettings;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.plan.IkeWorker;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code selvedge swanctl}: strongSwan's own view of a node's tunnels (O2). */
@Command(
        name = "swanctl",
        description = {
            "Run strongSwan's swanctl on an IKE daemon of this machine's node. It ends as swanctl does;",
            "what it changes, the node puts back."
        },
        footer = {
            "  selvedge swanctl -- --list-sas",
            "  selvedge swanctl --direct -- --list-conns"
        })
final class SwanctlCommand implements Callable<Integer> {
    @Mixin private InstalledNode node = new InstalledNode();

    @Option(
            names = "--direct",
            description = "The daemon of an edge's tunnels to its peers; else that to connectors.")
    private boolean direct;

    @Option(
            names = "--worker",
            paramLabel = "N",
            description = "One of a connector's eight workers; else its main daemon.")
    private int worker;

    @Parameters(arity = "1..*", paramLabel = "-- ARGUMENT", description = "As swanctl takes them.")
    private List<String> arguments = List.of();

    @Override
    public Integer call() throws IOException, InterruptedException {
        var daemon = daemon(node.settings());
        if (Files.notExists(daemon.socket())) {
            throw new CommandException(
                    ExitCode.UNREACHABLE,
                    "there is no %s: a connector has no daemon of --direct tunnels, workers only by the Fabric's connectorWorkers, and a node that never ran has none at all"
                            .formatted(daemon.socket()));
        }
        return new ProcessBuilder(command(daemon, arguments)).inheritIO().start().waitFor();
    }

    private CharonSettings daemon(NodeSettings node) {
        if (worker != 0) {
            return CharonSettings.worker(node.dataDir(), node.charon(), new IkeWorker(worker));
        }
        return direct
                ? CharonSettings.direct(node.dataDir(), node.charon())
                : CharonSettings.relay(node.dataDir(), node.charon());
    }

    static List<String> command(CharonSettings daemon, List<String> arguments) {
        var command =
                new ArrayList<>(
                        List.of("env", "STRONGSWAN_CONF=" + daemon.configuration(), "swanctl"));
        command.addAll(arguments);
        command.addAll(List.of("--uri", "unix://" + daemon.socket()));
        return command;
    }
}
