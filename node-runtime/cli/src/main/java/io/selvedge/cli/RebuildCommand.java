// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.authority.files.RecordKeyFile;
import io.selvedge.authority.recovery.AuthorityLocation;
import io.selvedge.authority.recovery.AuthorityRebuilder;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandSummary;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.model.RecordKey;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code selvedge authority rebuild}: a lost journal, from the records that nodes hold. */
@Command(
        name = "rebuild",
        description = "Fill an empty journal from the signed records that nodes hold.",
        footer = {
            "  selvedge authority rebuild --config /etc/selvedge/node.conf --from /var/lib/selvedge/node",
            "The authority's key is lost as well:",
            "  selvedge authority rebuild --config /etc/selvedge/node.conf --from /var/lib/selvedge/node \\",
            "    --new-key --root-key /media/usb/root/root.key"
        })
final class RebuildCommand implements Callable<Integer> {
    @Mixin private AuthorityOptions options = new AuthorityOptions();

    @Option(
            names = "--from",
            required = true,
            paramLabel = "DATA_DIR",
            description = "The data-dir of a node, best of a connector; may be given again.")
    private List<Path> from = List.of();

    @Option(
            names = "--whole",
            description = "There is no more than these hold, though one edge might keep as much.")
    private boolean whole;

    @Option(
            names = "--authority",
            paramLabel = "HEX",
            description = "The lost authority's public key, if the root lists several.")
    private @Nullable String authority;

    @Option(
            names = "--new-key",
            description = "The private key is lost as well: make another; needs --root-key.")
    private boolean newKey;

    @Option(
            names = "--root-key",
            paramLabel = "FILE",
            description = "The offline root's private key, which names the new one.")
    private @Nullable Path rootKey;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException {
        var place = options.place();
        checkKeys(place);
        var lost = AuthorityRebuilder.read(place, from);
        if (!newKey) {
            lost.requireObeyedKey();
        }
        var successor =
                rootKey == null || !newKey ? null : lost.succeed(RecordKeyFile.read(rootKey));
        var rebuilt = lost.rebuild(authority == null ? null : RecordKey.ofHex(authority));
        if (rebuilt.narrow() != null && !whole && !from.contains(place.dataDir())) {
            throw new CommandException(
                    ExitCode.USAGE,
                    ("edge %s alone would keep all of these records, so there may be nodes that they do not"
                                    + " tell of: name a connector's data-dir too, or add --whole")
                            .formatted(rebuilt.narrow()));
        }
        long events = lost.fill(rebuilt);
        var held = successor == null ? lost : lost.install(successor);
        CommandSummary.print(
                out(),
                "%,d events in %s: %d nodes, %d Communities and services, epoch %d"
                        .formatted(
                                events,
                                place.journal(),
                                rebuilt.nodes().size(),
                                rebuilt.named().size(),
                                rebuilt.epoch()),
                AuthorityCommand.complete(place, held));
        if (successor == null) {
            CommandSummary.next(
                    out(),
                    "start the cloud nodes, then see that all is as it was: selvedge status");
        } else {
            tellCost(place, successor.key());
        }
        return 0;
    }

    private void checkKeys(AuthorityLocation place) throws IOException {
        boolean there = Files.exists(place.key());
        if (newKey && rootKey == null) {
            throw new CommandException(
                    ExitCode.USAGE, "a new key is named by the root: add --root-key FILE");
        }
        if (newKey && there) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "%s is there: drop --new-key, or move that key away if it is not the authority's"
                            .formatted(place.key()));
        }
        if (!newKey && !there) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "%s is missing: put the authority's key there, or, if it is lost for good, add --new-key and --root-key FILE"
                            .formatted(place.key()));
        }
    }

    private void tellCost(AuthorityLocation place, RecordKey key) {
        CommandSummary.print(
                out(),
                "new authority %s, its private key is %s%n%s holds the root's word for it"
                        .formatted(key, place.key(), place.enrolment()),
                "copy the key to the other cloud nodes, if there are any, before they start",
                "every record is signed anew and sent to every node in its scope",
                "what changes for a node that has a grant may count only once the lost key is retired",
                "whoever finds the lost key is believed until then",
                "once `selvedge status` of the nodes is quiet: selvedge authority retire");
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }
}
