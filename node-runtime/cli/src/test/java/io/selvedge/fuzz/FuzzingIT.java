// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.file.BoundedFileReader;
import io.selvedge.testkit.TestRunSettings;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs Jazzer for two minutes on all fuzz targets, using the seed of the test run. */
@Tag("search")
class FuzzingIT {
  private static final int NEW_INPUTS_MIN = 50;

  @Test
  void coverageGuidedFuzzingFindsNoFailure(@TempDir Path directory) throws Exception {
    var log = Path.of("target", "fuzzing.log");
    var jazzer =
        Fuzzing.jazzer(
                AllFuzzTargets.class,
                "all",
                AllFuzzTargets.corpus(directory.resolve("kept")),
                "120",
                TestRunSettings.seed())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(jazzer.waitFor(10, TimeUnit.MINUTES)).isTrue();
    } finally {
      jazzer.destroyForcibly();
    }

    var output = BoundedFileReader.tail(log, 16_000);
    assertThat(jazzer.exitValue()).as(output).isZero();
    assertThat(output)
        .as("Jazzer measured coverage of the project's code")
        .containsPattern("DONE +cov: [1-9]");
    for (var target : FuzzTarget.values()) {
      var tried = Pattern.compile("tried " + target + " (\\d+)").matcher(output);
      assertThat(tried.find()).as(output).isTrue();
      assertThat(Integer.parseInt(tried.group(1)) - Fuzzing.corpusInputs(target).size())
          .as("new inputs for %s", target)
          .isGreaterThanOrEqualTo(NEW_INPUTS_MIN);
    }
  }
}
