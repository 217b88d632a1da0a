// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testkit.runner;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs generated test classes in real JVMs, one job at a time and in alphabetical order. */
@Tag("integration")
class ParallelTestExecutorTest {
  private static final String SHARED_FIXTURE =
      """
      @RegisterExtension static final SharedFixture<AutoCloseable> FIXTURE =
          new SharedFixture<>(AutoCloseable.class, () -> {
              System.out.println("fixture started");
              return () -> System.out.println("fixture closed");
          });
      """;

  @TempDir private Path module;
  private final List<String> sources = new ArrayList<>();
  private final TestReport report = new TestReport();

  @Test
  void reportsEveryKindOfFailureAndRunsTheRest() throws Exception {
    add("A", "@Test void fails() { Assertions.fail(\"first\\nsecond\"); }");
    add("B", "@Test void exits() { System.exit(0); }");
    add("C", "@BeforeAll static void up() { throw new Error(\"no lab\"); } @Test void t() {}");
    add("D", "@BeforeAll static void up() { Assumptions.abort(\"no ESP\"); } @Test void t() {}");
    add("E", "@Nested class Inner { @Test void passes() { System.out.print(\"hello\"); } }");

    assertThat(run(Duration.ofMinutes(5)))
        .contains(
            "FAILED A#fails\n    first\n    second\n  Replay: replay A\n",
            "FAILED B\n    the test JVM exited with code 0\n",
            "FAILED C\n    java.lang.Error: no lab\n",
            "Skipped D: no ESP\n")
        .endsWith("1 passed, 3 failed, 1 skipped");
    assertThat(report.isSuccess()).isFalse();
    assertThat(module.resolve("A.log")).content().contains("at A.fails(");
    assertThat(module.resolve("E.log")).content().endsWith("hello\n");
  }

  @Test
  void stopsTestThatHangs() throws Exception {
    add("A", "@Test void hangs() throws Exception { Thread.currentThread().join(); }");

    assertThat(run(Duration.ofSeconds(1))).contains("FAILED A\n    no test finished for 1 s");
  }

  @Test
  void classesShareFixtureUntilTestFails() throws Exception {
    var annotation = "@SharesFixture(\"lab\")\n";
    add("A", annotation, SHARED_FIXTURE + "@Test void t() { FIXTURE.get(); }");
    add("B", annotation, SHARED_FIXTURE + "@Test void t() { FIXTURE.get(); Assertions.fail(); }");
    add("C", annotation, SHARED_FIXTURE + "@Test void t() { FIXTURE.get(); }");

    assertThat(run(Duration.ofMinutes(5))).endsWith("2 passed, 1 failed, 0 skipped");
    assertThat(module.resolve("A.log")).content().contains("started").doesNotContain("closed");
    assertThat(module.resolve("B.log")).content().contains("closed").doesNotContain("started");
    assertThat(module.resolve("C.log")).content().contains("started", "closed");
  }

  @Test
  void runsOnlySelectedMethodAndFailsIfNoneMatches() throws Exception {
    add("A", "@Test void one() {} @Test void two() { Assertions.fail(); }");
    var file = sources.getFirst();

    sources.set(0, file + "#misspelled");
    assertThat(run(Duration.ofMinutes(5))).contains("No test ran.");
    assertThat(report.isSuccess()).isFalse();

    sources.set(0, file + "#one");
    assertThat(run(Duration.ofMinutes(5))).endsWith("1 passed, 0 failed, 0 skipped");
    assertThat(report.isSuccess()).isTrue();
  }

  @Test
  void summaryOfManyLongFailuresFitsOneScreen() {
    var message = "first\n" + "line\n".repeat(999) + "last";
    for (int i = 0; i < 500; i++) {
      var line =
          new TestProgressEvent(TestProgressEvent.Kind.FAILED, "C" + i % 50, "t", message).encode();
      report.add(TestProgressEvent.decode(line).orElseThrow(), Duration.ZERO);
    }

    assertThat(report.summary("replay", Duration.ZERO))
        .contains("FAILED C3#t and 9 more", "    first", "    last", "FAILED 45 more classes")
        .hasSizeLessThanOrEqualTo(40);
  }

  private void add(String name, String body) throws IOException {
    add(name, "", body);
  }

  private void add(String name, String annotations, String body) throws IOException {
    var file = Files.createDirectories(module.resolve("src/test/java")).resolve(name + ".java");
    Files.writeString(
        file,
        "import io.selvedge.testkit.*; import org.junit.jupiter.api.*;"
            + " import org.junit.jupiter.api.extension.*;\n"
            + "%sclass %s { %s }".formatted(annotations, name, body));
    sources.add(file.toString());
  }

  private String run(Duration timeout) throws IOException, InterruptedException {
    var build = Files.createDirectories(module.resolve("target/quick/target"));
    Files.writeString(build.resolve("test.classpath"), System.getProperty("java.class.path"));
    var javac = new ArrayList<>(List.of("-proc:none", "-d", build + "/test-classes"));
    sources.forEach(source -> javac.add(source.replaceFirst("#.*", "")));
    var compiler = ToolProvider.findFirst("javac").orElseThrow();
    assertThat(compiler.run(System.out, System.out, javac.toArray(String[]::new))).isZero();
    new ParallelTestExecutor(
            new TestScheduler(TestJob.read(sources, Map.of()), 1),
            _ -> List.of("-XX:TieredStopAtLevel=1", "-Djqwik.database="),
            module,
            _ -> timeout,
            event -> report.add(event, Duration.ZERO))
        .run();
    return String.join("\n", report.summary("replay", Duration.ZERO));
  }
}
