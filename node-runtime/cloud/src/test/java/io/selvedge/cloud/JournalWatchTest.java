// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.selvedge.node.status.Faults;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JournalWatchTest {
    private final Faults faults = new Faults();

    @Test
    void aClosedJournalIsSaidWhileItsDiskIsFull() {
        new JournalWatch(() -> null, faults).look();
        assertThat(faults.standing()).isEmpty();

        new JournalWatch(() -> Path.of("/proc"), faults).look(); // /proc never has free space
        assertThat(faults.standing().get("journal")).contains("make room");
    }

    @Test
    void withRoomTheNodeHasToStartAnew(@TempDir Path folder) {
        assertThatIllegalStateException().isThrownBy(new JournalWatch(() -> folder, faults)::look);
    }
}
