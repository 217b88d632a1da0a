// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.mutation;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/**
 * Compiles each mutant separately, runs its test or the tests of the core against it in a new JVM,
 * and prints the test that caught it. Run it with {@code ./selvedge mutations [REGEX]}. Exits with
 * status 1 if a mutant survives.
 */
public final class Mutations {
  static final Path LIST =
      Path.of("multi-jvm-tests/simulator/src/test/resources/mutations/mutants.txt");
  private static final Path PLUGIN = Path.of("node-runtime/esp-plugin");
  private static final long TIMEOUT_MINUTES = 5;

  private final Path project;
  private final String classpath;

  private Mutations(Path project, String classpath) {
    this.project = project;
    this.classpath = classpath;
  }

  /**
   * The result of testing one mutant. {@code caughtBy} describes the test that caught the mutant,
   * and is empty if the mutant survived.
   */
  private record MutantResult(String caughtBy, long seconds) {}

  public static void main(String[] arguments) throws IOException, InterruptedException {
    var project = Path.of("../..").toRealPath();
    var namePattern = Pattern.compile(arguments.length == 0 ? "" : arguments[0]);
    var mutations = new Mutations(project, System.getProperty("java.class.path"));
    var mutants =
        Mutant.read(project.resolve(LIST)).stream()
            .filter(mutant -> namePattern.matcher(mutant.name()).find())
            .toList();
    var verifiedTests = new HashSet<@Nullable Path>();
    int caught = 0;
    for (var mutant : mutants) {
      var failing =
          verifiedTests.add(mutant.test()) ? mutations.run(null, mutant.test()).caughtBy() : "";
      if (!failing.isEmpty()) {
        System.out.println(
            "this test fails without a mutant, so it would appear to"
                + " catch every mutant; fix it first: "
                + failing);
        System.exit(1);
      }
      var result = mutations.run(mutant, mutant.test());
      print(mutant, result);
      caught += result.caughtBy().isEmpty() ? 0 : 1;
    }
    System.out.printf("%d of %d mutants caught%n", caught, mutants.size());
    System.exit(caught == mutants.size() ? 0 : 1);
  }

  private static void print(Mutant mutant, MutantResult result) {
    System.out.printf(
        "%-34s %4d s  %s%n",
        mutant.name(),
        result.seconds(),
        result.caughtBy().isEmpty() ? "SURVIVED" : result.caughtBy());
  }

  /** Runs the tests against a mutant, or against the unmodified code if the mutant is null. */
  private MutantResult run(@Nullable Mutant mutant, @Nullable Path test)
      throws IOException, InterruptedException {
    long start = System.nanoTime();
    var directory = Files.createTempDirectory("mutant");
    try {
      String caughtBy;
      if (test != null && test.startsWith(PLUGIN)) {
        caughtBy = caughtInPlugin(mutant, directory);
      } else {
        if (mutant != null) {
          compile(mutant, directory);
        }
        caughtBy = caughtBy(directory, test);
      }
      return new MutantResult(caughtBy, TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start));
    } finally {
      delete(directory);
    }
  }

  private void compile(Mutant mutant, Path directory) throws IOException {
    var source = directory.resolve("source").resolve(mutant.file().getFileName().toString());
    Files.createDirectories(directory.resolve("source"));
    Files.createDirectories(directory.resolve("classes"));
    Files.writeString(source, mutant.source(project));
    int exitCode =
        ToolProvider.getSystemJavaCompiler()
            .run(
                null,
                null,
                null,
                "-proc:none",
                "-nowarn",
                "-parameters",
                "-cp",
                classpath,
                "-d",
                directory.resolve("classes").toString(),
                source.toString());
    if (exitCode != 0) {
      throw new IOException("mutant " + mutant.name() + " does not compile");
    }
  }

  /**
   * Returns the first failing test, or an empty string if all tests pass. A run that times out also
   * catches the mutant.
   */
  private String caughtBy(Path directory, @Nullable Path test)
      throws IOException, InterruptedException {
    var output = directory.resolve("output");
    var moduleAndClass =
        test == null
            ? List.of("multi-jvm-tests/simulator", "")
            : List.of(test.toString().split("/src/test/java/", 2));
    var command =
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:+UseSerialGC",
            "-cp",
            directory.resolve("classes") + File.pathSeparator + classpath,
            MutantTestRunner.class.getName(),
            moduleAndClass.getLast().replace(".java", "").replace('/', '.'));
    var process =
        new ProcessBuilder(command)
            .directory(project.resolve(moduleAndClass.getFirst()).toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    if (!process.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES)) {
      process.destroyForcibly().waitFor();
      return "timed out";
    }
    return switch (process.exitValue()) {
      case MutantTestRunner.ALL_PASSED -> "";
      case MutantTestRunner.CAUGHT ->
          Files.readString(output)
              .lines()
              .filter(line -> line.startsWith(MutantTestRunner.FAILURE_PREFIX))
              .map(line -> line.substring(MutantTestRunner.FAILURE_PREFIX.length()))
              .findFirst()
              .orElseThrow();
      default -> throw new IOException(Files.readString(output));
    };
  }

  /** Like {@link #caughtBy}, for the C unit tests in a copy of the ESP plugin. */
  private String caughtInPlugin(@Nullable Mutant mutant, Path directory)
      throws IOException, InterruptedException {
    Files.createDirectories(directory.resolve(PLUGIN).getParent());
    try (var files = Files.walk(project.resolve(PLUGIN))) {
      for (var file : files.toList()) {
        Files.copy(
            file, directory.resolve(project.relativize(file)), StandardCopyOption.COPY_ATTRIBUTES);
      }
    }
    if (mutant != null) {
      Files.writeString(directory.resolve(mutant.file()), mutant.source(project));
    }
    var output = directory.resolve("output");
    var process =
        new ProcessBuilder("test/run", "unit")
            .directory(directory.resolve(PLUGIN).toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    if (!process.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES)) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly().waitFor();
      return "timed out";
    }
    if (process.exitValue() == 0) {
      return "";
    }
    // Any other failure, such as a compiler's warning, shows nothing about the tests.
    var text = Files.readString(output);
    return Pattern.compile("\\w+: Assertion .*|runtime error: .*|\\w+Sanitizer: [\\w -]+")
        .matcher(text)
        .results()
        .map(each -> each.group())
        .findFirst()
        .orElseThrow(() -> new IOException(text));
  }

  private static void delete(Path directory) throws IOException {
    try (var files = Files.walk(directory)) {
      for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }
}
