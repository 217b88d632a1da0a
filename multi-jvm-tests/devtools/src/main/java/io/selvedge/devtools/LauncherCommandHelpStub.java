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
 * A placeholder that provides help text and shell completion for a developer command, such as
 * {@code selvedge test}. The {@code ./selvedge} launcher script intercepts these commands and runs
 * them itself, so the placeholder contains no implementation.
 */
abstract sealed class LauncherCommandHelpStub implements Runnable {
  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public void run() {
    throw new CommandException(
        ExitCode.USAGE,
        "this command works only in a source checkout; run it there as: ./%s"
            .formatted(spec.qualifiedName()));
  }

  /** Declares the help for {@code selvedge build}. */
  @Command(
      name = "build",
      description =
          "Build the source checkout and its JVM class archives now" + " instead of on first use.",
      footer = "  selvedge build")
  static final class BuildCheckout extends LauncherCommandHelpStub {}

  /** Declares the help for {@code selvedge check}. */
  @Command(
      name = "check",
      description =
          "Run the static checks: compiler warnings, Error Prone, NullAway, the formatter and"
              + " ShellCheck.",
      footer = "  selvedge check")
  static final class RunChecks extends LauncherCommandHelpStub {}

  /** Declares the help and options for {@code selvedge test}. */
  @Command(
      name = "test",
      description = {
        "Build the source checkout, and run the unit tests and one demo with real tunnels.",
        "The demo requires root. See TESTING.md for the test levels and groups."
      },
      footer = {
        "  selvedge test",
        "  selvedge test --extended",
        "  selvedge test --full --part 1/4",
        "  selvedge test --only kernel",
        "  selvedge test --only TrustedFabricViewProperties --seed 42"
      })
  @SuppressWarnings("UnusedVariable") // picocli reads the fields by reflection
  static final class RunTests extends LauncherCommandHelpStub {
    @Option(names = "--extended", description = "Run all tests that CI runs for every change.")
    private boolean extended;

    @Option(names = "--full", description = "Run all test groups with a new random seed.")
    private boolean full;

    @Option(
        names = "--only",
        paramLabel = "NAME",
        description =
            "Run only these classes, methods (Class#method) or groups, separated by commas. The"
                + " groups are unit, smoke, integration, kernel, postgres, apiserver, simulator,"
                + " packaging, demo, slow, cluster, kubernetes, lab and search.")
    private String only = "";

    @Option(
        names = "--skip",
        paramLabel = "NAME",
        description = "Do not run these classes or groups, separated by commas.")
    private String skip = "";

    @Option(
        names = "--part",
        paramLabel = "I/N",
        description = "Divide the classes into N parts of similar duration, and run part I.")
    private String part = "1/1";

    @Option(
        names = "--seed",
        paramLabel = "N",
        description = "Random seed for generated test cases. Use it to reproduce a failure.")
    private int seed;

    @Option(
        names = "-D",
        paramLabel = "NAME=VALUE",
        description = "Set a system property for the tests.")
    private Map<String, String> properties = Map.of();
  }

  /** Declares the help and options for {@code selvedge images}. */
  @Command(
      name = "images",
      description = {
        "Build the container images as OCI archives in target/images, each" + " with an SBOM.",
        "No container daemon or registry is required. Debian packages are"
            + " downloaded once, from this host's mirror."
      },
      footer = {"  selvedge images", "  selvedge images --arch amd64"})
  @SuppressWarnings("UnusedVariable") // picocli reads the fields by reflection for help and shell
  // completion
  static final class BuildImages extends LauncherCommandHelpStub {
    @Option(
        names = "--arch",
        paramLabel = "ARCHITECTURE",
        description = "Architecture to build for: amd64 or arm64 (default: both).")
    private List<String> architectures = List.of();

    @Option(names = "--update", description = "Check the Debian mirror for newer packages.")
    private boolean update;

    @Option(
        names = "--no-archive",
        description =
            "Omit the JVM class archives. The build becomes"
                + " reproducible, but nodes start more slowly.")
    private boolean noArchive;
  }

  /** Declares the help and options for {@code selvedge package}. */
  @Command(
      name = "package",
      description = "Build the Debian packages in target/package.",
      footer = {"  selvedge package", "  selvedge package --arch arm64"})
  @SuppressWarnings("UnusedVariable") // picocli reads the field by reflection
  static final class BuildPackage extends LauncherCommandHelpStub {
    @Option(
        names = "--arch",
        paramLabel = "ARCHITECTURE",
        description = "Architecture to build for: amd64 or arm64 (default: this host's).")
    private String architecture = "";
  }

  /** Declares the help and options for {@code selvedge release}. */
  @Command(
      name = "release",
      description = {
        "Build all files of a release in target/release.",
        "These are the CLI archive, the images, the chart, the Debian packages, their SBOMs"
            + " and SHA256SUMS. The images get Debian's latest security updates."
            + " Nothing is uploaded."
      },
      footer = {"  selvedge release", "  selvedge release --arch amd64"})
  @SuppressWarnings("UnusedVariable") // picocli reads the fields by reflection for help and shell
  // completion
  static final class BuildRelease extends LauncherCommandHelpStub {
    @Option(
        names = "--arch",
        paramLabel = "ARCHITECTURE",
        description = "Architecture to build for: amd64 or arm64 (default: both).")
    private List<String> architectures = List.of();

    @Option(
        names = "--no-archive",
        description =
            "Omit the JVM class archives from the images. The images become"
                + " reproducible, but nodes start more slowly.")
    private boolean noArchive;
  }

  /** Declares the help and parameters for {@code selvedge fuzz}. */
  @Command(
      name = "fuzz",
      description =
          "Fuzz the parsers of external input to find inputs that they do not" + " handle cleanly.",
      footer = {"  selvedge fuzz", "  selvedge fuzz 600 'VICI|BACKUP'"})
  static final class RunFuzz extends LauncherCommandHelpStub {
    @Parameters(
        index = "0",
        arity = "0..1",
        paramLabel = "SECONDS",
        description = "How long to fuzz each target, in seconds (default: 60).")
    @SuppressWarnings("UnusedVariable") // picocli reads the field by reflection for help and
    // shell completion
    private int seconds = 60;

    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "TARGET",
        description = "Regular expression that selects fuzz targets by name (default: all).")
    @SuppressWarnings("UnusedVariable") // picocli reads the field by reflection for help and
    // shell completion
    private String target = ".*";
  }

  /** Declares the help and parameters for {@code selvedge mutations}. */
  @Command(
      name = "mutations",
      description =
          "Run mutation tests: inject bugs into the core code and check that the"
              + " tests detect them.",
      footer = {"  selvedge mutations", "  selvedge mutations 'Roster.*'"})
  static final class RunMutations extends LauncherCommandHelpStub {
    @Parameters(
        arity = "0..1",
        paramLabel = "PATTERN",
        description = "Regular expression that selects mutants by name (default: all).")
    @SuppressWarnings("UnusedVariable") // picocli reads the field by reflection for help and
    // shell completion
    private String pattern = ".*";
  }
}
