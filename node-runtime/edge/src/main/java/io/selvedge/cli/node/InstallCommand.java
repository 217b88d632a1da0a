// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CommandSummary;
import io.selvedge.disk.AtomicFile;
import io.selvedge.node.install.Installation;
import io.selvedge.node.settings.Identity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.plan.HostConfig;
import io.selvedge.process.NodeProgram;
import io.selvedge.process.Units;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code selvedge node install}: has a machine start its node, and be closed before. */
@Command(
        name = "install",
        description = {
            "Write the units of systemd that start this machine's node, and close it at each boot",
            "before any network or pod is there. Nothing is started: reboot, or see what it prints."
        },
        footer = {
            "  selvedge node install",
            "  selvedge node install --config /etc/selvedge/node.conf --root /mnt/image"
        })
final class InstallCommand implements Callable<Integer> {
    private static final Path HERE = Path.of("/");

    @Spec private CommandSpec spec = CommandSpec.create();

    @Mixin private InstalledNode node = new InstalledNode();

    @Option(
            names = "--root",
            paramLabel = "FOLDER",
            defaultValue = "/",
            description = {
                "The root folder of a machine that does not run, as an image's, with all that the",
                "settings name; its JVM and its jars lie where those of this command do."
            })
    private Path root = HERE;

    @Override
    public Integer call() throws IOException {
        var settings = NodeSettings.load(below(node.config()));
        var enrolment = below(settings.enrolment().toAbsolutePath());
        var program = NodeProgram.own();
        var command = program.command(Identity.load(enrolment), node.config());
        var filter = Installation.bootFilterFile(settings);
        var there = below(filter);
        if (!Files.exists(there)) {
            AtomicFile.write(there, Installation.bootFilter(settings, enrolment));
        }
        var leases = settings.cniIpamDir().resolve(HostConfig.NETWORK);
        var units = new Units(root);
        units.write(filter, leases, command);
        var out = spec.commandLine().getOut();
        var replaced = units.replaced();
        if (!replaced.isEmpty()) {
            out.printf(
                    "%s no longer starts at boot: the node needs its ports, UDP 500 and 4500, for a"
                            + " daemon of its own; any VPN that it ran ends then%n",
                    String.join(", ", replaced));
        }
        var done = "installed below %s: the node starts at each boot".formatted(root);
        if (root.equals(HERE)) {
            CommandSummary.print(
                    out,
                    done,
                    "to start it now: systemctl daemon-reload && systemctl start selvedge-filter"
                            + " selvedge",
                    "to see how it is: systemctl status selvedge");
        } else {
            CommandSummary.print(
                    out, done, "the machine has to have %s too".formatted(program.dist()));
        }
        return 0;
    }

    private Path below(Path absolute) {
        return root.resolve(HERE.relativize(absolute));
    }
}
