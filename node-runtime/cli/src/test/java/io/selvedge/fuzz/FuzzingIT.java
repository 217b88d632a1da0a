// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.file.BoundedFile;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Some seconds of Jazzer at every door, always from one seed. */
class FuzzingIT {
    @ParameterizedTest
    @EnumSource(Door.class)
    void nothingThatLeadsToNewCodeBreaksIt(Door door, @TempDir Path folder) throws Exception {
        var log = folder.resolve("log");
        var jazzer =
                Fuzzing.jazzer(door, "3", 1)
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        try {
            assertThat(jazzer.waitFor(2, TimeUnit.MINUTES)).isTrue();
        } finally {
            jazzer.destroyForcibly();
        }

        var said = BoundedFile.ending(log, 16_000);
        assertThat(jazzer.exitValue()).as(said).isZero();
        assertThat(said).as("it saw our code").containsPattern("DONE +cov: [1-9]");
    }
}
