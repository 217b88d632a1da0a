// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class ChildProcessTest {
    @Test
    void truncatesOverlongLineAndReadsNextLine() throws IOException {
        var script = "head -c 1000000 /dev/zero | tr '\\0' x; echo; echo next";
        try (var process =
                ChildProcess.start(new CommandRunner(List.of()), List.of("sh", "-c", script))) {
            assertThat(process.readLine()).hasSize(ChildProcess.MAX_LINE_LENGTH);
            assertThat(process.readLine()).isEqualTo("next");
            assertThat(process.readLine()).isNull();
        }
    }
}
