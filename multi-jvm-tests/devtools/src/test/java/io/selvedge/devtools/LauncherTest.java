// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.devtools;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.ProcessRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the launcher in a minimal checkout in which shell scripts replace all other programs. */
class LauncherTest {
  private static final Path ROOT = Path.of("../..");
  private static final String LAUNCHER = "multi-jvm-tests/launcher/";
  private static final List<String> SCRIPTS =
      Stream.concat(
              Stream.of("selvedge", ".ci/run"),
              Stream.of("setup.sh", "build.sh", "java.sh", "check", "stage", "test")
                  .map(name -> LAUNCHER + name))
          .toList();

  @TempDir private Path checkout;
  private String ci = "";

  @BeforeEach
  void createCheckout() throws IOException {
    for (var file : SCRIPTS) {
      write(file, Files.readString(ROOT.resolve(file)));
    }
    write("multi-jvm-tests/devtools/src/main/help/selvedge.txt", "Usage: selvedge");
    write("jdk/release", "JAVA_VERSION=\"25\"\n");
    write("jdk/bin/javac", "");
    write("bin/dpkg-query", "echo installed");
    write("bin/id", "echo 0");
    write("bin/uname", "echo Linux");
    write("node-runtime/esp-plugin/build", "exit 1");
    for (var program :
        List.of(
            "mvnw",
            "jdk/bin/java",
            "bin/shellcheck",
            "bin/apt-get",
            "multi-jvm-tests/kubernetes/binaries")) {
      write(
          program,
          "echo \"${0##*/} $*\" >>%1$s/calls; [ ! -e %1$s/${0##*/}-fails ]".formatted(checkout));
    }
    write("core/src/test/java/FastTest.java", "class FastTest {}");
    write("core/src/test/java/Fixtures.java", "class Fixtures {}");
    for (var group :
        "smoke integration kernel postgres apiserver simulator packaging demo slow cluster kubernetes lab"
            .split(" ", -1)) {
      write("core/src/test/java/%sIT.java".formatted(group), "@Tag(\"%s\")\n".formatted(group));
    }
    write("other/src/test/java/LongIT.java", "@Tag(\"search\")\n@Tag(\"alone\")\n");
  }

  @Test
  void scriptsHaveShortLinesWithOneCommand() throws IOException {
    for (var script : SCRIPTS) {
      for (var line : Files.readAllLines(ROOT.resolve(script))) {
        assertThat(line).as(script).hasSizeLessThanOrEqualTo(100);
        assertThat(line.replaceAll("\"[^\"]*\"|'[^']*'|(^| )#.*|; (then|do)\\b|;;$", ""))
            .as("%s: %s", script, line)
            .doesNotContain(";");
      }
    }
  }

  @Test
  void helpNeedsNoBuild() {
    var result = selvedge("--help");
    assertThat(result.code()).isZero();
    assertThat(result.out()).contains("Usage: selvedge");
    assertThat(checkout.resolve("calls")).doesNotExist();
  }

  @Test
  void fastLevelHasFixedSeedAndNoStaticChecks() throws IOException {
    var result = selvedge("test");
    assertThat(result.code()).as(result.err()).isZero();
    assertThat(call("mvnw")).contains("-Dquick", "-DskipTests");
    assertThat(call("java")).contains("seed=1 ").doesNotContain("test.full");
    assertThat(classesRun()).containsExactlyInAnyOrder("FastTest", "smokeIT");
  }

  @Test
  void ciRunsEveryClassOfTheExtendedLevelOnce() throws IOException {
    assertThat(selvedge("test", "--extended").code()).isZero();
    var extended = classesRun();
    assertThat(extended).contains("FastTest", "kernelIT", "demoIT").doesNotContain("labIT");
    Files.delete(checkout.resolve("calls"));

    assertThat(run(checkout.resolve(".ci/run").toString()).code()).isZero();
    assertThat(classesRun()).containsExactlyInAnyOrderElementsOf(extended);
  }

  @ParameterizedTest
  @ValueSource(strings = {"shellcheck", "mvnw", "java"})
  void ciFailsIfAnyStepFails(String program) throws IOException {
    write(program + "-fails", "");
    assertThat(run(checkout.resolve(".ci/run").toString()).code()).isOne();
  }

  @Test
  void fullLevelRunsAllGroupsWithSeedThatCanBeReplayed() throws IOException {
    write("target/dist/archive", "");
    assertThat(selvedge("test", "--full", "--part=2/3", "-Da=b c").code()).isZero();
    assertThat(classesRun()).hasSize(14);
    assertThat(call("java"))
        .contains("test.full=true", "runner.part=2/3")
        .containsPattern("test --full -Da=b\\\\ c --seed (\\d+) --only .*test.seed=\\1 ");
  }

  @Test
  void missingKubernetesBinariesFailOnlyInCi() throws IOException {
    write("binaries-fails", "");
    write("bin/micromamba", "");
    assertThat(selvedge("test", "--extended").code()).isZero();
    ci = "true";
    assertThat(selvedge("test", "--extended").code()).isEqualTo(2);
  }

  @Test
  void onlyBuildsTheModulesOfTheClasses() throws IOException {
    assertThat(selvedge("test", "--only=LongIT#one,LongIT#two", "--seed", "42").code()).isZero();
    assertThat(call("mvnw")).contains("-pl other ");
    assertThat(call("java"))
        .contains("LongIT.java#one", "LongIT.java#two", "seed=42")
        .doesNotContain("FastTest");
  }

  @Test
  void nodeRunsTheJvmCommandThatTheProgramPrints() throws IOException {
    write("target/dist/archive", "");
    write("target/dist/stamp", "");
    write("jdk/bin/java", "case \"$*\" in *--print) printf 'echo\\nas\\nprinted\\n';; esac");
    var result = selvedge("node", "--config", "/etc/selvedge/node.conf");
    assertThat(result.out()).as(result.err()).isEqualTo("as printed\n");
  }

  @Test
  void checkCompilesWithStaticChecks() throws IOException {
    assertThat(selvedge("check").code()).isZero();
    assertThat(call("mvnw")).contains("test-compile").doesNotContain("-Dquick");
    assertThat(call("shellcheck")).contains("--check-sourced", " selvedge ");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--only Unknown",
        "--only",
        "--seed x",
        "--fast",
        "--skip Unknown",
        "--skip unit,smoke",
        "--part 3/2",
        "--part 0/2"
      })
  void rejectsInvalidOptionsBeforeBuilding(String options) {
    var result = selvedge(("test " + options).split(" "));
    assertThat(result.code()).isEqualTo(2);
    assertThat(result.err()).startsWith("selvedge: ").hasLineCount(1);
    assertThat(checkout.resolve("calls")).doesNotExist();
  }

  @ParameterizedTest
  @CsvSource({"id, 1000, as root", "uname, Darwin, needs Linux"})
  void namesWhatStillWorksOnUnsuitableHost(String program, String output, String reason)
      throws IOException {
    write("bin/" + program, "echo " + output);
    write("bin/dpkg-query", "exit 1");
    for (var command : List.of("demo", "test", "lab up")) {
      var result = selvedge(command.split(" "));
      assertThat(result.code()).isEqualTo(2);
      assertThat(result.err())
          .contains(reason, "./selvedge simulate", "./selvedge test --only unit");
    }
    assertThat(checkout.resolve("calls")).doesNotExist();
    assertThat(selvedge("test", "--only", "unit").code()).isZero();
  }

  @Test
  void noInstallNamesTheMissingPackages() throws IOException {
    write("bin/dpkg-query", "[ \"$3\" = gcc ] || echo installed");
    var result = selvedge("demo", "--no-install");
    assertThat(result.code()).isEqualTo(2);
    assertThat(result.err()).contains("apt-get install gcc\n");
    assertThat(checkout.resolve("calls")).doesNotExist();
  }

  @Test
  void installsDebiansJdkTogetherWithThePackages() {
    assertThat(setUpWithoutJdk(/* aptHasJdk= */ true, "apt-get micromamba").err())
        .isEqualTo(
            """
            selvedge: installing the Debian packages openjdk-25-jdk-headless gcc
            apt: openjdk-25-jdk-headless gcc
            """);
  }

  @Test
  void installsJdkWithMicromambaIfAptHasNone() {
    assertThat(setUpWithoutJdk(/* aptHasJdk= */ false, "apt-get micromamba").err())
        .matches(
            """
            selvedge: installing OpenJDK 25 from conda-forge in .*, and the Debian packages gcc
            apt: gcc
            conda
            """);
  }

  @Test
  void installsNothingIfNoJdkIsAvailable() {
    var result = setUpWithoutJdk(/* aptHasJdk= */ false, "apt-get");
    assertThat(result.code()).isEqualTo(2);
    assertThat(result.err())
        .containsPattern("\n  apt-get install -y \\S+25-jdk")
        .doesNotContain("apt:");
  }

  /** Runs {@code set_up gcc} on a host that has only the given programs. */
  private ProcessRunner.Result setUpWithoutJdk(boolean aptHasJdk, String programs) {
    return run(
        "bash",
        "-c",
        """
        source %s/setup.sh
        has() { contains_any '%s' "$1"; }
        apt_has_jdk() { %s; }
        dpkg-query() { false; }
        find_jdk() { [[ -n $jdk ]]; }
        install_debian_packages() { echo "apt: $*" >&2; [[ $1 != openjdk* ]] || jdk=apt; }
        install_conda_jdk() { echo conda >&2; jdk=conda; }
        set_up gcc
        """
            .formatted(checkout.resolve(LAUNCHER), programs, aptHasJdk));
  }

  /** Returns the simple names of the classes in all calls of the test runner. */
  private List<String> classesRun() throws IOException {
    return Stream.of(Files.readString(checkout.resolve("calls")).split("\\s"))
        .filter(word -> word.endsWith(".java"))
        .map(word -> word.replaceAll(".*/|\\.java", ""))
        .toList();
  }

  /** Returns the arguments of the first call of a program. */
  private String call(String program) throws IOException {
    return Files.readAllLines(checkout.resolve("calls")).stream()
        .filter(line -> line.startsWith(program + " "))
        .findFirst()
        .orElseThrow();
  }

  private ProcessRunner.Result selvedge(String... arguments) {
    var launcher = checkout.resolve("selvedge").toString();
    return run(Stream.concat(Stream.of(launcher), Stream.of(arguments)).toArray(String[]::new));
  }

  private ProcessRunner.Result run(String... arguments) {
    var command =
        new ArrayList<>(
            List.of(
                "env",
                "CI=" + ci,
                "SELVEDGE_INSTALL=",
                "JAVA_HOME=" + checkout.resolve("jdk"),
                "PATH=" + checkout.resolve("bin") + ":" + System.getenv("PATH")));
    command.addAll(List.of(arguments));
    return ProcessRunner.run(command, "");
  }

  private void write(String name, String text) throws IOException {
    var file = checkout.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
    assertThat(file.toFile().setExecutable(true)).isTrue();
  }
}
