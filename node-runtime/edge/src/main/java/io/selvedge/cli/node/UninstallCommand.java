// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandSummary;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.node.install.Installation;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.process.Units;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code selvedge node uninstall}: leaves a machine as it was before its node (O5). */
@Command(
        name = "uninstall",
        description = {
            "End this machine's tunnels and take all that Selvedge made from it: units, devices,",
            "routes, filter, conflist, settings of the kernel. Its pods lose their network. Keys and",
            "records stay, unless --purge; the node has to be stopped."
        },
        footer = {
            "  systemctl stop selvedge",
            "  selvedge node uninstall",
            "  selvedge node uninstall --purge"
        })
final class UninstallCommand implements Callable<Integer> {
    @Spec private CommandSpec spec = CommandSpec.create();
    @Mixin private StoppedNode node = new StoppedNode();

    @Option(
            names = "--purge",
            description = "Also its keys, records and settings; never an authority's folder.")
    private boolean purge;

    @Option(
            names = "--to-fabedge",
            description = "Undo 'selvedge node adopt': the bridge and its pods stay.")
    private boolean toFabEdge;

    @Override
    public Integer call() throws IOException {
        var settings = node.settings();
        var former = Installation.fabEdge(settings);
        var next = new ArrayList<String>();
        try (var _ = node.take()) {
            if (toFabEdge && !former.isAdopted() && !former.isAttaching()) {
                throw new CommandException(
                        ExitCode.REFUSED,
                        "this host was not adopted from FabEdge, and nothing was changed");
            }
            Installation.remove(settings, toFabEdge);
            new Units(Path.of("/")).remove();
            next.add(
                    toFabEdge
                            ? "its pods run on, and FabEdge's agent can start"
                            : "restart its pods, once another network plugin is there");
            if (purge) {
                next.add(purge(settings));
            } else {
                next.add(
                        "%s and %s stay, for another 'selvedge node install'; --purge takes them"
                                .formatted(settings.enrolment(), settings.dataDir()));
            }
        }
        CommandSummary.print(
                spec.commandLine().getOut(),
                "tunnels, devices, routes, filter, conflist and units of Selvedge are gone",
                next.toArray(String[]::new));
        return ExitCode.DONE.code();
    }

    /** The settings go last: they say where the rest is. */
    private String purge(NodeSettings settings) throws IOException {

        if (settings.all().hasPath("intent")) {
            throw new CommandException(
                    ExitCode.REFUSED,
                    "the node is uninstalled, and its files stay: it has the fabric's authority, in %s. If the fabric is to end, remove that, %s, %s and %s"
                            .formatted(
                                    settings.all().getString("intent.state"),
                                    settings.enrolment(),
                                    settings.dataDir(),
                                    node.config()));
        }
        Installation.delete(settings.enrolment());
        Installation.delete(settings.dataDir());
        Files.delete(node.config());
        for (var own : List.of(settings.dataDir().toAbsolutePath(), node.config())) {
            var folder = own.resolveSibling("");
            if (folder.endsWith("selvedge")) {
                var _ = folder.toFile().delete(); // unless others have something there
            }
        }
        return "its keys are gone too: 'selvedge revoke %s' tells the fabric"
                .formatted(settings.name());
    }
}
