// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DaemonLogTest {
    @Test
    void aLongOneKeepsItsEndAndItsWriter(@TempDir Path folder) throws IOException {
        var settings = new CharonSettings(folder, Path.of("charon"), List.of());
        try (var daemon = Files.newBufferedWriter(settings.log(), CREATE, APPEND)) {
            daemon.append("earlier\n".repeat(DaemonLog.LONG / 8)).flush();
            new DaemonLog(settings).trim();
            assertThat(settings.log()).hasSize(DaemonLog.LONG);

            daemon.append("last\n").flush();
            new DaemonLog(settings).trim();
            daemon.append("next\n");
        }

        assertThat(Files.readString(settings.log()))
                .hasSizeLessThan(DaemonLog.KEPT + 8)
                .startsWith("earlier\n")
                .endsWith("last\nnext\n");
    }
}
