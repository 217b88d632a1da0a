// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class ChildProcessTest {
    @Test
    void aLineThatHardlyEndsIsCutAndTheNextIsHeard() throws IOException {
        var talks = "head -c 1000000 /dev/zero | tr '\\0' x; echo; echo next";
        try (var companion =
                ChildProcess.start(new Commands(List.of()), List.of("sh", "-c", talks))) {
            assertThat(companion.readLine()).hasSize(ChildProcess.LINE_MAX);
            assertThat(companion.readLine()).isEqualTo("next");
            assertThat(companion.readLine()).isNull();
        }
    }
}
