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
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the launcher script in a minimal checkout in which shell scripts replace Maven and Java. */
class LauncherTest {
  @TempDir private Path checkout;
  private String ci = "";

  @BeforeEach
  void createCheckout() throws IOException {
    for (var file :
        List.of(
            "selvedge",
            "multi-jvm-tests/run-tests.sh",
            "multi-jvm-tests/devtools/src/main/help/selvedge.txt")) {
      write(file, Files.readString(Path.of("../..", file)));
    }
    write("jdk/release", "JAVA_VERSION=\"25\"\n");
    write("jdk/bin/javac", "");
    write("jdk/lib/server/libjvm.so", "");
    write("bin/dpkg-query", "echo installed");
    for (var program : List.of("mvnw", "jdk/bin/java", "multi-jvm-tests/kubernetes/binaries")) {
      write(
          program,
          "echo \"${0##*/} $*\" >>%1$s/calls; [ ! -e %1$s/${0##*/}-fails ]".formatted(checkout));
    }
    write("core/src/test/java/FastTest.java", "class FastTest {}");
    write("core/src/test/java/Fixtures.java", "class Fixtures {}");
    write("kube/src/test/java/ServerIT.java", "@Tag(\"apiserver\")\n");
    write("other/src/test/java/LongIT.java", "@Tag(\"search\")\n@Tag(\"alone\")\n");
  }

  @Test
  void helpNeedsNoBuild() {
    var result = selvedge("--help");
    assertThat(result.code()).isZero();
    assertThat(result.out()).contains("Usage: selvedge");
    assertThat(checkout.resolve("calls")).doesNotExist();
  }

  @Test
  void defaultLevelHasFixedSeedAndNoStaticChecks() throws IOException {
    var result = selvedge("test");
    assertThat(result.code()).as(result.err()).isZero();
    assertThat(call("mvnw")).contains("-Dquick", "-DskipTests");
    assertThat(call("java"))
        .contains("seed=1 ", "FastTest.java", "ServerIT.java")
        .doesNotContain("LongIT", "Fixtures", "test.full");
    assertThat(result.err()).containsPattern("only --full runs .* lab");
  }

  @Test
  void fullLevelRunsAllGroupsWithSeedThatCanBeReplayed() throws IOException {
    assertThat(selvedge("test", "--full", "-Da=b c").code()).isZero();
    assertThat(call("java"))
        .contains("FastTest.java", "LongIT.java", "test.full=true")
        .containsPattern("test --full '-Da=b c' --seed (\\d+) --only .*test.seed=\\1 ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"mvnw", "java"})
  void failsIfBuildOrTestsFail(String program) throws IOException {
    write(program + "-fails", "");
    assertThat(selvedge("test").code()).isOne();
  }

  @Test
  void missingKubernetesBinariesFailOnlyInCi() throws IOException {
    write("binaries-fails", "");
    write("bin/micromamba", "");
    assertThat(selvedge("test").code()).isZero();
    ci = "true";
    assertThat(selvedge("test").code()).isOne();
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
  void checkCompilesWithStaticChecks() throws IOException {
    assertThat(selvedge("check").code()).isZero();
    assertThat(call("mvnw")).contains("test-compile").doesNotContain("-Dquick");
    write("mvnw-fails", "");
    assertThat(selvedge("check").code()).isOne();
  }

  @ParameterizedTest
  @ValueSource(strings = {"--only Unknown", "--only", "--seed x", "--fast"})
  void rejectsInvalidOptionsBeforeBuilding(String options) {
    var result = selvedge(("test " + options).split(" "));
    assertThat(result.code()).isEqualTo(2);
    assertThat(result.err()).startsWith("selvedge: ").hasLineCount(1);
    assertThat(checkout.resolve("calls")).doesNotExist();
  }

  /** Returns the arguments of the first call of a program. */
  private String call(String program) throws IOException {
    return Files.readAllLines(checkout.resolve("calls")).stream()
        .filter(line -> line.startsWith(program + " "))
        .findFirst()
        .orElseThrow();
  }

  private ProcessRunner.Result selvedge(String... arguments) {
    var command =
        new ArrayList<>(
            List.of(
                "env",
                "CI=" + ci,
                "JAVA_HOME=" + checkout.resolve("jdk"),
                "PATH=" + checkout.resolve("bin") + ":" + System.getenv("PATH"),
                checkout.resolve("selvedge").toString()));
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
