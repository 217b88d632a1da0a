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
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the launcher script in a minimal checkout in which a shell script replaces Maven. */
class LauncherTest {
    private static final String PASSED =
            """
            [ThreadedStreamConsumer] [INFO] Tests run: 2, Failures: 0, Errors: 0, Skipped: 0, Time elapsed: 9.5 s -- in a.FastTest
            [ThreadedStreamConsumer] [WARNING] Tests run: 3, Failures: 0, Errors: 0, Skipped: 1, Time elapsed: 70.25 s -- in a.SlowTest
            [mvn-builder-core] [WARNING] Tests run: 5, Failures: 0, Errors: 0, Skipped: 1
            """;

    @TempDir private Path checkout;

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
        write("multi-jvm-tests/kubernetes/binaries", "");
        write("core/pom.xml", "maven-failsafe-plugin");
        write("core/src/test/java/FastTest.java", "");
        write("core/src/test/java/LongIT.java", "@Tag(\"lab\")\n");
        write("results", PASSED);
        write(
                "mvnw",
                """
                cd "${0%/*}"; echo "$*" >>calls
                case "$*" in
                  *verify*) cat results; [ ! -e tests-fail ] ;;
                  *test-compile*) [ ! -e checks-fail ] ;;
                esac
                """);
    }

    @Test
    void helpNeedsNoBuild() {
        var result = selvedge("--help");
        assertThat(result.code()).isZero();
        assertThat(result.out()).contains("Usage: selvedge");
        assertThat(checkout.resolve("calls")).doesNotExist();
    }

    @Test
    void theDefaultLevelHasAFixedSeedAndEndsWithASummary() throws IOException {
        var result = selvedge("test");
        assertThat(result.code()).as(result.err()).isZero();
        assertThat(call("verify")).contains("seed=1", "-Dtest.groups=!(", "|lab|");
        assertThat(call("test-compile")).doesNotContain("-Dquick");
        assertThat(result.out())
                .containsPattern("lab +LongIT")
                .containsPattern("70.2 s  SlowTest\n +9.5 s  FastTest")
                .endsWith("4 passed, 0 failed, 1 skipped\n");
    }

    @Test
    void aFailureAtTheFullLevelPrintsHowToReplayIt() throws IOException {
        write(
                "results",
                PASSED.replace(
                        "Failures: 0, Errors: 0, Skipped: 1",
                        "Failures: 1, Errors: 0, Skipped: 0"));
        var result = selvedge("test", "--full");
        var seed = Pattern.compile("seed=(\\d+)").matcher(call("verify")).results().findFirst();
        assertThat(call("verify")).doesNotContain("test.groups");
        assertThat(result.code()).isOne();
        assertThat(result.out())
                .contains(
                        "test --full --seed %s --only SlowTest"
                                .formatted(seed.orElseThrow().group(1)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"tests-fail", "checks-fail"})
    void failsIfEitherMavenProcessFails(String marker) throws IOException {
        write(marker, "");
        assertThat(selvedge("test").code()).isOne();
    }

    @Test
    void failsIfNoTestRan() throws IOException {
        write("results", "");
        var result = selvedge("test", "--only", "FastTest#misspelled");
        assertThat(result.code()).isOne();
        assertThat(result.out()).contains("No test ran");
    }

    @Test
    void onlyBuildsTheModuleOfTheClass() throws IOException {
        assertThat(selvedge("test", "--only=LongIT", "--seed", "42").code()).isZero();
        assertThat(call("verify")).contains("-pl core ", "-Dit.test=LongIT", "seed=42");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--only Unknown", "--only", "--seed x", "--fast"})
    void rejectsInvalidOptionsBeforeBuilding(String options) {
        var result = selvedge(("test " + options).split(" "));
        assertThat(result.code()).isEqualTo(2);
        assertThat(result.err()).startsWith("selvedge: ").hasLineCount(1);
        assertThat(checkout.resolve("calls")).doesNotExist();
    }

    /** Returns the arguments with which Maven was called for a phase. */
    private String call(String phase) throws IOException {
        return Files.readAllLines(checkout.resolve("calls")).stream()
                .filter(line -> line.contains(" " + phase))
                .findFirst()
                .orElseThrow();
    }

    private ProcessRunner.Result selvedge(String... arguments) {
        var command =
                new ArrayList<>(
                        List.of(
                                "env",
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
