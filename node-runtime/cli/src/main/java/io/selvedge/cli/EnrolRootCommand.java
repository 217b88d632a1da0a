// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.CommandSummary;
import io.selvedge.enrollment.RootFolder;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code selvedge enrol root}: the key above all authorities. */
@Command(
        name = "root",
        description = "Make the key above all authorities, which never lies on a node.",
        footer = "  selvedge enrol root --to /media/usb/root")
final class EnrolRootCommand implements Callable<Integer> {
    @Option(
            names = "--to",
            required = true,
            paramLabel = "FOLDER",
            description = "New; best on a disk that you can put away.")
    private Path folder = Path.of("");

    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException {
        var root = RootFolder.make(folder, new SecureRandom());
        CommandSummary.print(
                spec.commandLine().getOut(),
                "%s is the root of a new fabric, %s".formatted(folder, root.signer().key()),
                "keep a second copy: without it no lost authority can be replaced",
                "who has %s rules the fabric: put it away once the authority is made"
                        .formatted(root.key()),
                "next: selvedge enrol authority --fabric NAME --root %s --to FOLDER"
                        .formatted(folder));
        return 0;
    }
}
