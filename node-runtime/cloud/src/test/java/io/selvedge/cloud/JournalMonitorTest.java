// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.selvedge.node.status.ActiveProblems;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JournalMonitorTest {
  private final ActiveProblems problems = new ActiveProblems();

  @Test
  void reportsFaultWhileClosedJournalHasFullDisk() {
    new JournalMonitor(() -> null, problems).check();
    assertThat(problems.all()).isEmpty();

    new JournalMonitor(() -> Path.of("/proc"), problems).check(); // /proc never has free space
    assertThat(problems.faults().get("journal")).contains("free some space");
  }

  @Test
  void forcesRestartOnceClosedJournalHasFreeSpace(@TempDir Path directory) {
    assertThatIllegalStateException()
        .isThrownBy(new JournalMonitor(() -> directory, problems)::check);
  }
}
