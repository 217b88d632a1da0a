// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.selvedge.node.status.ActiveFaults;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JournalMonitorTest {
    private final ActiveFaults faults = new ActiveFaults();

    @Test
    void reportsFaultWhileClosedJournalHasFullDisk() {
        new JournalMonitor(() -> null, faults).check();
        assertThat(faults.active()).isEmpty();

        new JournalMonitor(() -> Path.of("/proc"), faults).check(); // /proc never has free space
        assertThat(faults.active().get("journal")).contains("free some space");
    }

    @Test
    void forcesRestartOnceClosedJournalHasFreeSpace(@TempDir Path directory) {
        assertThatIllegalStateException()
                .isThrownBy(new JournalMonitor(() -> directory, faults)::check);
    }
}
