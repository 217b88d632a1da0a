// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Manifests that are named with {@code -f}, as to {@code apply}, or without it. */
final class PathArgument {
    @Parameters(
            arity = "0..1",
            paramLabel = "PATH",
            description = "What would be applied: a file, a folder of such, or -.")
    private @Nullable Path path;

    @Option(
            names = {"-f", "--file"},
            paramLabel = "PATH",
            description = "The same, as apply has it.")
    private @Nullable Path file;

    @Nullable Path get() {
        if (path != null && file != null) {
            throw new CommandException(
                    ExitCode.USAGE, "name one file or folder, with -f or without");
        }
        return path == null ? file : path;
    }
}
