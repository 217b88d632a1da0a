// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.fuzz;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Runs Jazzer's coverage-guided search on each fuzz target, to find inputs that cause an unexpected
 * exception.
 *
 * <p>Run it with {@code ./selvedge fuzz [SECONDS [TARGET]]}, where SECONDS is the time per fuzz
 * target. Exits with 1 if any fuzz target failed.
 */
public final class Fuzzing {
  private static final Path CORPUS_ROOT = Path.of("src/test/resources/io/selvedge/fuzz");
  private static final Path FINDINGS_ROOT = Path.of("target/fuzz");

  private static FuzzTarget fuzzTarget = FuzzTarget.RECORD;

  private Fuzzing() {}

  /** Selects the fuzz target. Jazzer calls this method once, in a separate process. */
  public static void fuzzerInitialize(String[] arguments) {
    fuzzTarget = FuzzTarget.valueOf(arguments[0]);
    fuzzTarget.run(new byte[0]); // Creates the fixtures before the timed search.
  }

  /** Runs the selected fuzz target. Jazzer calls this method for each input. */
  public static void fuzzerTestOneInput(byte[] input) {
    fuzzTarget.run(input);
  }

  /** Returns the stored corpus of a fuzz target. */
  static List<byte[]> corpusInputs(FuzzTarget fuzzTarget) throws IOException {
    var inputs = new ArrayList<byte[]>();
    try (var files = Files.list(corpusDirectory(fuzzTarget))) {
      for (var file : files.sorted().toList()) {
        inputs.add(Files.readAllBytes(file));
      }
    }
    return inputs;
  }

  private static Path corpusDirectory(FuzzTarget fuzzTarget) {
    return CORPUS_ROOT.resolve(fuzzTarget.name().toLowerCase(Locale.ROOT));
  }

  public static void main(String[] arguments) throws IOException, InterruptedException {
    var selection = Pattern.compile(arguments[1], Pattern.CASE_INSENSITIVE);
    var failed = new ArrayList<FuzzTarget>();
    for (var each : FuzzTarget.values()) {
      if (selection.matcher(each.name()).matches()
          && jazzer(each, arguments[0]).inheritIO().start().waitFor() != 0) {
        failed.add(each);
      }
    }
    System.out.printf("failed fuzz targets: %s; the findings are in %s%n", failed, FINDINGS_ROOT);
    System.exit(failed.isEmpty() ? 0 : 1);
  }

  private static ProcessBuilder jazzer(FuzzTarget fuzzTarget, String seconds) throws IOException {
    return jazzer(Fuzzing.class, fuzzTarget.name(), corpusDirectory(fuzzTarget), seconds, 0);
  }

  /**
   * Builds a Jazzer process that exits with 0 if it finds no failure. A seed of 0 selects a random
   * seed.
   */
  static ProcessBuilder jazzer(Class<?> target, String name, Path corpus, String seconds, int seed)
      throws IOException {
    var findings = Files.createDirectories(FINDINGS_ROOT.resolve(name.toLowerCase(Locale.ROOT)));
    var command =
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:+EnableDynamicAgentLoading",
            "-Xmx1g",
            "-XX:+UseSerialGC",
            "-Xshare:off",
            "-XX:TieredStopAtLevel=1",
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            "-cp",
            System.getProperty("java.class.path"),
            "com.code_intelligence.jazzer.Jazzer",
            "--target_class=" + target.getName(),
            "--target_args=" + name,
            "--instrumentation_includes=io.selvedge.**",
            "--reproducer_path=" + FINDINGS_ROOT,
            "-artifact_prefix=" + findings + "-",
            "-max_total_time=" + seconds,
            "-print_final_stats=1",
            "-seed=" + seed,
            findings.toString(),
            corpus.toString());
    return new ProcessBuilder(command);
  }
}
