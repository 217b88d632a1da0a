// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.authority.files.RecordKeyFile;
import io.selvedge.authority.recovery.AuthorityLocation;
import io.selvedge.authority.recovery.AuthorityRebuilder;
import io.selvedge.authority.recovery.AuthorityRebuilder.Retirement;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandSummary;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.model.RecordKey;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code selvedge authority retire}: the root revokes the key of an authority that was replaced.
 */
@Command(
        name = "retire",
        description =
                "Have the root revoke an authority's key; it counts from this node's next start.",
        footer = {
            "  selvedge authority retire --config /etc/selvedge/node.conf \\",
            "    --root-key /media/usb/root/root.key"
        })
final class RetireCommand implements Callable<Integer> {
    private static final int NAMES_MAX = 10;

    @Mixin private AuthorityOptions options = new AuthorityOptions();

    @Option(
            names = "--authority",
            paramLabel = "HEX",
            description = "Its public key; else the one that the key here has replaced.")
    private @Nullable String authority;

    @Option(
            names = "--root-key",
            required = true,
            paramLabel = "FILE",
            description = "The offline root's private key.")
    private Path rootKey = Path.of("");

    @Option(
            names = "--even-so",
            description = "Also when that leaves nodes whom nobody else has granted anything.")
    private boolean evenSo;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException {
        var place = options.place();
        var lost = AuthorityRebuilder.read(place);
        var key = authority == null ? lost.replaced() : RecordKey.ofHex(authority);
        var retirement = lost.retire(RecordKeyFile.read(rootKey), key);
        checkRest(place, retirement);
        lost.enrol(retirement);
        CommandSummary.print(
                spec.commandLine().getOut(),
                "%s says that %s is revoked".formatted(place.enrolment(), key),
                "start this node again: the others hear of it from there");
        return 0;
    }

    private void checkRest(AuthorityLocation place, Retirement retirement) {
        var lost = retirement.lost();
        if (lost.contains(place.node())) {
            throw new CommandException(
                    ExitCode.USAGE,
                    ("only this authority has granted %s anything, so the node would never start again, and"
                                    + " nobody could rule the fabric: replace the key first (selvedge authority"
                                    + " rebuild --new-key), start the node, and retire the old key when the new one"
                                    + " has published")
                            .formatted(place.node()));
        }
        if ((retirement.isLast() || !lost.isEmpty()) && !evenSo) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "%s: wait until the new authority has published, or add --even-so"
                            .formatted(
                                    lost.isEmpty()
                                            ? "nobody could grant or revoke any more"
                                            : "nobody else has granted anything to %d nodes, which would lose their tunnels (%s)"
                                                    .formatted(
                                                            lost.size(),
                                                            String.join(
                                                                    ", ",
                                                                    lost.stream()
                                                                            .limit(NAMES_MAX)
                                                                            .toList()))));
        }
    }
}
