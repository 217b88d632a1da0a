// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.CommandSummary;
import io.selvedge.enrollment.AuthorityFolder;
import io.selvedge.enrollment.RootFolder;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code selvedge enrol authority}: who grants and revokes in a fabric. */
@Command(
        name = "authority",
        description = "Make a fabric's authority, and have the root name it.",
        footer =
                "  selvedge enrol authority --fabric beijing --root /media/usb/root --to authority")
final class EnrolAuthorityCommand implements Callable<Integer> {
    private static final Pattern FABRIC = Pattern.compile("[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?");

    @Option(
            names = "--fabric",
            required = true,
            paramLabel = "NAME",
            description = "As metadata.name of the Fabric manifest.")
    private String fabric = "";

    @Option(
            names = "--root",
            required = true,
            paramLabel = "FOLDER",
            description = "What 'enrol root' made.")
    private Path root = Path.of("");

    @Option(
            names = "--to",
            required = true,
            paramLabel = "FOLDER",
            description = "New; the cloud node that publishes will need it.")
    private Path folder = Path.of("");

    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException {
        if (!FABRIC.matcher(fabric).matches()) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--fabric '%s' is no name: use up to 63 lower-case letters, digits and '-'"
                            .formatted(fabric));
        }
        var signer = new RootFolder(root).signer();
        AuthorityFolder.make(folder, signer, fabric, new SecureRandom());
        CommandSummary.print(
                spec.commandLine().getOut(),
                "%s is the authority of %s, under the root %s"
                        .formatted(folder, fabric, signer.key()),
                "who has it can grant and revoke: keep a copy where you keep such keys",
                "put %s away: nothing needs it until an authority is replaced".formatted(root),
                "next: selvedge enrol node --authority %s --manifests FOLDER --to FOLDER"
                        .formatted(folder));
        return 0;
    }
}
