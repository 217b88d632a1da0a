// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.ProcessRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Builds and unpacks the CLI archive, and runs it as an unprivileged user. The Java runtime has no
 * compiler and no class archive, and all paths contain spaces.
 */
@Tag("slow")
class CliArchiveIT {
  private static final Path CHECKOUT = LabUnderTest.checkout();
  private static final String USER = "65534";
  private static final String NO_CLASS_ARCHIVE = "SELVEDGE_NO_CLASS_ARCHIVE=1";

  @TempDir static Path directory;
  private static String version;
  private static Path archive;
  private static Path unpacked;
  private static Path home;
  private static Path runtime;

  @BeforeAll
  static void unpackArchive() throws IOException {
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    version = asRoot(CHECKOUT + "/deploy/release/version");
    archive = Path.of(asRoot(CHECKOUT + "/deploy/cli/build", directory + "/build"));
    home = Files.createDirectory(directory.resolve("my home"));
    asRoot("tar", "-xzf", archive.toString(), "-C", home.toString());
    asRoot("chown", "-R", USER, home.toString());
    unpacked = home.resolve("selvedge-cli-" + version);
    runtime = directory.resolve("my runtime");
    asRoot(
        System.getProperty("java.home") + "/bin/jlink",
        "--add-modules",
        String.join(",", Files.readAllLines(CHECKOUT.resolve("deploy/package/modules"))),
        "--output",
        runtime.toString());
  }

  @Test
  void runsThroughChainOfRelativeLinks() throws IOException {
    var bin = Files.createDirectory(home.resolve("my bin"));
    Files.createSymbolicLink(
        bin.resolve("first"), bin.relativize(unpacked.resolve("bin/selvedge")));
    var link = Files.createSymbolicLink(bin.resolve("selvedge"), Path.of("first"));

    var result = asUser(NO_CLASS_ARCHIVE, link.toString(), "version");

    assertThat(result.err()).isEmpty();
    assertThat(result.out()).startsWith("selvedge " + version + " (Java ");
  }

  @Test
  void runsAsKubectlPlugin() {
    var plugin = asUser(NO_CLASS_ARCHIVE, unpacked + "/bin/kubectl-selvedge", "--help");
    assertThat(plugin.code()).isZero();
    assertThat(plugin.out()).startsWith("Usage: kubectl selvedge ");

    var completion = asUser(NO_CLASS_ARCHIVE, unpacked + "/bin/kubectl_complete-selvedge", "sta");
    assertThat(completion.out()).contains("status").doesNotContain("doctor");
  }

  @Test
  void passesArgumentsAndExitCodeAndHasNoDeveloperTools() {
    for (var command : List.of("lab", "two words")) {
      var result = asUser(NO_CLASS_ARCHIVE, unpacked + "/bin/selvedge", command);
      assertThat(result.code()).isEqualTo(2);
      assertThat(result.err()).contains(command);
    }
    assertThat(unpacked.resolve("dist"))
        .isDirectoryNotContaining("glob:**/dev")
        .isDirectoryContaining("glob:**/selvedge.jar");
  }

  @Test
  void explainsMissingJava() {
    var result = asUser("JAVA_HOME=", "PATH=/nonexistent", unpacked + "/bin/selvedge");

    assertThat(result.code()).isEqualTo(2);
    assertThat(result.err())
        .hasLineCount(1)
        .contains("Java 25 or later is required", "no java on the PATH");
  }

  @Test
  void explainsOldJava() throws IOException {
    var old = directory.resolve("old");
    Files.copy(Path.of("/bin/true"), Files.createDirectories(old.resolve("bin")).resolve("java"));
    Files.writeString(old.resolve("release"), "JAVA_VERSION=\"21.0.4\"\n");

    var result = asUser("JAVA_HOME=" + old, "PATH=/nonexistent", unpacked + "/bin/selvedge");

    assertThat(result.code()).isEqualTo(2);
    assertThat(result.err()).contains("Java 25 or later is required", "is Java 21.0.4");
  }

  @Test
  void findsJavaThroughScriptOfVersionManager() throws IOException {
    var shims = Files.createDirectory(directory.resolve("shims"));
    Files.writeString(shims.resolve("java"), "#!/bin/sh\nexec '" + runtime + "/bin/java' \"$@\"");
    asRoot("chmod", "755", shims + "/java");

    var result =
        asUser(
            NO_CLASS_ARCHIVE,
            "JAVA_HOME=",
            "PATH=" + shims + ":/usr/bin:/bin",
            unpacked + "/bin/selvedge",
            "version");

    assertThat(result.out()).startsWith("selvedge " + version);
  }

  @Test
  void recordsClassArchiveInTheCacheAndSurvivesItsCorruption() throws IOException {
    var selvedge = unpacked + "/bin/selvedge";
    var first = asUser(selvedge, "version");
    assertThat(first.err()).isEmpty();
    var find = new String[] {"find", home + "/.cache/selvedge/cli", "-maxdepth", "1", "-type", "f"};
    Await.require(
        Duration.ofMinutes(2), "no class archive was recorded", () -> !asRoot(find).isEmpty());

    var log = home.resolve("classes.log");
    asUser("_JAVA_OPTIONS='-Xlog:class+load:file=" + log + "'", selvedge, "version");
    assertThat(log).content().contains("picocli.CommandLine source: shared objects file");

    Files.writeString(Path.of(asRoot(find)), "corrupt");
    assertThat(asUser(selvedge, "version")).isEqualTo(first);
  }

  @Test
  void includesLicensesManPagesAndCompletions() {
    for (var file :
        List.of(
            "LICENSE",
            "share/man/man1/selvedge.1",
            "share/bash-completion/completions/selvedge",
            "share/zsh/site-functions/_selvedge",
            "share/fish/vendor_completions.d/selvedge.fish")) {
      assertThat(unpacked.resolve(file)).isNotEmptyFile();
    }
    assertThat(unpacked.resolve("THIRD-PARTY-NOTICES"))
        .content()
        .containsPattern("info.picocli:picocli:[0-9.]+: Apache-2.0")
        .contains("NOTICE of scala-library");
  }

  @Test
  void setsNoOptionThatWorksOnlyOnLinux() {
    assertThat(unpacked.resolve("dist/cli.jvmoptions")).content().doesNotContain("EPoll");
  }

  @Test
  void secondBuildProducesTheSameBytes() {
    var second = asRoot(CHECKOUT + "/deploy/cli/build", directory + "/second");
    assertThat(Path.of(second)).hasSameBinaryContentAs(archive);
  }

  /** Runs a command, which may start with variable assignments, without root's environment. */
  private static ProcessRunner.Result asUser(String... arguments) {
    var command =
        new ArrayList<>(List.of("setpriv", "--reuid", USER, "--regid", USER, "--clear-groups"));
    command.addAll(List.of("env", "-i", "-C", home.toString(), "PATH=/usr/bin:/bin"));
    command.addAll(List.of("HOME=" + home, "JAVA_HOME=" + runtime));
    command.addAll(List.of(arguments));
    return ProcessRunner.run(command, "");
  }

  private static String asRoot(String... command) {
    return ProcessRunner.runOrThrow(List.of(command), "").strip();
  }
}
