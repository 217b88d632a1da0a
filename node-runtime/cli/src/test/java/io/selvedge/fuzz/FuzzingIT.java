// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.file.BoundedFile;
import io.selvedge.testkit.TestRun;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs Jazzer for two minutes on all fuzz targets, using the seed of the test run.
 */
@Tag("search")
class FuzzingIT {
    private static final int NEW_INPUTS_MIN = 50;

    @Test
    void nothingThatLeadsToNewCodeBreaksADoor(@TempDir Path folder) throws Exception {
        var log = Path.of("target", "fuzzing.log");
        var jazzer =
                Fuzzing.jazzer(
                                AllDoors.class,
                                "all",
                                AllDoors.corpus(folder.resolve("kept")),
                                "120",
                                TestRun.seed())
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        try {
            assertThat(jazzer.waitFor(10, TimeUnit.MINUTES)).isTrue();
        } finally {
            jazzer.destroyForcibly();
        }

        var said = BoundedFile.ending(log, 16_000);
        assertThat(jazzer.exitValue()).as(said).isZero();
        assertThat(said).as("Jazzer measured coverage of the project's code").containsPattern("DONE +cov: [1-9]");
        for (var door : Door.values()) {
            var tried = Pattern.compile("tried " + door + " (\\d+)").matcher(said);
            assertThat(tried.find()).as(said).isTrue();
            assertThat(Integer.parseInt(tried.group(1)) - Fuzzing.kept(door).size())
                    .as("new inputs for %s", door)
                    .isGreaterThanOrEqualTo(NEW_INPUTS_MIN);
        }
    }
}
