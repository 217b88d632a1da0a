// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.authority.recovery.AuthorityLocation;
import io.selvedge.authority.recovery.AuthorityRebuilder;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandGroup;
import io.selvedge.cli.support.CommandSummary;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.enrollment.AuthorityFolder;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code selvedge authority}: what an operator keeps of the authority, and how it comes back. */
@Command(
        name = "authority",
        description = "Back up, restore or rebuild the authority; see docs/authority-backup.md.",
        footer = {
            "  selvedge authority export --config /etc/selvedge/node.conf backup.gz",
            "  selvedge authority import --config /etc/selvedge/node.conf backup.gz"
        },
        subcommands = {RebuildCommand.class, RetireCommand.class, RolloverCommand.class})
final class AuthorityCommand extends CommandGroup {
    @Spec private CommandSpec spec = CommandSpec.create();

    @Command(
            name = "export",
            description = "Write the whole journal to a file, also while the authority runs.",
            footer = {
                "  selvedge authority export --config /etc/selvedge/node.conf backup.gz",
                "  selvedge authority export --config /etc/selvedge/node.conf --with-key backup.gz"
            })
    int export(
            @Mixin AuthorityOptions options,
            @Mixin PassphraseOptions key,
            @Parameters(paramLabel = "FILE", description = "New; compressed if it ends in .gz.")
                    Path file)
            throws IOException {
        var place = options.place();
        var passphrase = key.passphrase();
        long rows = place.export(file, passphrase);
        CommandSummary.print(
                out(),
                "%s: %,d rows of %s, fabric %s; read again and whole"
                        .formatted(file, rows, place.journal(), place.cluster()),
                secrets(passphrase != null, place.secrets().areWhole()),
                "keep it where this machine's end does not reach it",
                "to bring it back: selvedge authority import "
                        + (passphrase == null ? "" : "--with-key --passphrase-file FILE ")
                        + file);
        return 0;
    }

    @Command(
            name = "import",
            description = "Fill an empty journal from such a file, while no authority runs.",
            footer = "  selvedge authority import --config /etc/selvedge/node.conf backup.gz")
    int restore(
            @Mixin AuthorityOptions options,
            @Mixin PassphraseOptions key,
            @Parameters(paramLabel = "FILE", description = "What export wrote.") Path file)
            throws IOException {
        var place = options.place();
        long rows = place.restore(file, key.passphrase());
        CommandSummary.print(
                out(),
                "%s is in %s: %,d rows, with what begins a new epoch"
                        .formatted(file, place.journal(), rows),
                complete(place, AuthorityRebuilder.read(place)));
        CommandSummary.next(
                out(),
                "start the cloud nodes: the authority goes on above what the fabric holds",
                "then see that all is as it was: selvedge status");
        return 0;
    }

    @Command(
            name = "certify",
            description = {
                "After the CA was lost: give this cloud node a certificate of the new one. Nodes that joined",
                "before have to join anew."
            },
            footer = "  selvedge authority certify --config /etc/selvedge/node.conf")
    int certify(@Mixin AuthorityOptions options) throws IOException {
        var place = options.place();
        var folders = place.folders();
        if (folders == null) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "this node has no authority's folder: do it on the one that reads the manifests");
        }
        new AuthorityFolder(folders.state())
                .certify(place.enrolment().resolveSibling(""), options.identity().grant());
        CommandSummary.print(
                out(),
                "%s has a certificate of the CA in %s".formatted(place.node(), folders.state()),
                "start it again, then have each other node join anew: see docs/authority-backup.md");
        return 0;
    }

    private static String secrets(boolean wanted, boolean whole) {
        if (!wanted) {
            return "it has no private keys: keep one that was taken --with-key, too";
        }
        return whole
                ? "it has the authority's private key and the CA of the nodes' certificates"
                : "it has the authority's private key, and no CA: that is where the manifests are read";
    }

    /** Brings back what nodes know of a lost folder; sentences on the rest. */
    static String[] complete(AuthorityLocation place, AuthorityRebuilder lost) throws IOException {
        var folders = place.folders();
        if (folders == null || Files.notExists(place.key())) {
            return new String[0];
        }
        return new AuthorityFolder(folders.state())
                .complete(lost, new SecureRandom())
                .toArray(String[]::new);
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }
}
