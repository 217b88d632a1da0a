// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.devtools;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * What the launcher of a checkout hands to Maven: this side of it has the help, and completion
 * knows it.
 */
abstract sealed class LauncherCommand implements Runnable {
    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public void run() {
        throw new CommandException(
                ExitCode.USAGE,
                "only the launcher of a checkout can do this: ./%s"
                        .formatted(spec.qualifiedName()));
    }

    /** {@code selvedge build}. */
    @Command(
            name = "build",
            description =
                    "Build this checkout and all class archives now, instead of on first use.",
            footer = "  selvedge build")
    static final class BuildCheckout extends LauncherCommand {}

    /** {@code selvedge test}. */
    @Command(
            name = "test",
            description = {
                "Compile with all static checks and run the default level of tests.",
                "Needs root. TESTING.md describes the levels and the groups."
            },
            footer = {
                "  selvedge test",
                "  selvedge test --full",
                "  selvedge test --only kernel",
                "  selvedge test --only ViewProperties --seed 42"
            })
    @SuppressWarnings("UnusedVariable") // help and completion look at them
    static final class RunTests extends LauncherCommand {
        @Option(names = "--full", description = "Run every group, with a fresh seed.")
        private boolean full;

        @Option(
                names = "--only",
                paramLabel = "NAME",
                description =
                        "Run one class, one Class#method, or one group: unit, kernel, postgres, apiserver,"
                                + " simulator, packaging, demo, slow, cluster, kubernetes, lab or search.")
        private String only = "";

        @Option(
                names = "--seed",
                paramLabel = "N",
                description = "Draw random cases from this seed, to replay a failure.")
        private int seed;

        @Option(
                names = "--skip-checks",
                description = "Do not run Error Prone, NullAway and the formatter.")
        private boolean skipChecks;

        @Option(
                names = "-D",
                paramLabel = "NAME=VALUE",
                description = "Set a system property for the tests.")
        private Map<String, String> properties = Map.of();
    }

    /** {@code selvedge images}. */
    @Command(
            name = "images",
            description = {
                "Build the images as OCI archives in target/images, each with its SBOM. It needs no daemon and no",
                "registry, and takes Debian's packages from this machine's mirror, once."
            },
            footer = {"  selvedge images", "  selvedge images --arch amd64"})
    @SuppressWarnings("UnusedVariable") // help and completion look at them
    static final class BuildImages extends LauncherCommand {
        @Option(
                names = "--arch",
                paramLabel = "ARCHITECTURE",
                description = "amd64 or arm64; both without it.")
        private List<String> architectures = List.of();

        @Option(names = "--update", description = "Ask Debian for newer packages.")
        private boolean update;

        @Option(
                names = "--no-archive",
                description =
                        "Without class archives: nodes start slower, and two builds have one digest.")
        private boolean plain;
    }

    /** {@code selvedge package}. */
    @Command(
            name = "package",
            description =
                    "Build the Debian package, for this machine's architecture, in target/package.",
            footer = "  selvedge package")
    static final class BuildPackage extends LauncherCommand {}

    /** {@code selvedge fuzz}. */
    @Command(
            name = "fuzz",
            description = "Search for inputs from outside that are neither taken nor refused.",
            footer = {"  selvedge fuzz", "  selvedge fuzz 600 'VICI|BACKUP'"})
    static final class RunFuzz extends LauncherCommand {
        @Parameters(
                index = "0",
                arity = "0..1",
                paramLabel = "SECONDS",
                description = "How long, for each door (default: 60).")
        @SuppressWarnings("UnusedVariable") // help and completion look at it
        private int seconds = 60;

        @Parameters(
                index = "1",
                arity = "0..1",
                paramLabel = "DOOR",
                description = "A regular expression of doors' names (default: all of them).")
        @SuppressWarnings("UnusedVariable") // help and completion look at it
        private String door = ".*";
    }

    /** {@code selvedge mutations}. */
    @Command(
            name = "mutations",
            description = "Break the core on purpose, and see that tests notice.",
            footer = {"  selvedge mutations", "  selvedge mutations 'Roster.*'"})
    static final class RunMutations extends LauncherCommand {
        @Parameters(
                arity = "0..1",
                paramLabel = "PATTERN",
                description = "A regular expression in the mutants' names (default: all of them).")
        @SuppressWarnings("UnusedVariable") // help and completion look at it
        private String pattern = ".*";
    }
}
