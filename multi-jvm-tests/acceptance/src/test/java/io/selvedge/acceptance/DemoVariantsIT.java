// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Runs {@code selvedge demo} with three clusters, and interrupts it with Ctrl-C. Requires root. */
@Tag("demo")
@ResourceLock("large-lab")
@ResourceLock("demo-lab")
class DemoVariantsIT {
  @Test
  void passesAllChecksWithThreeClusters(@TempDir Path directory)
      throws IOException, InterruptedException {
    try (var demo = ForkedDemo.start(directory, "--clusters", "--cut-seconds", "15")) {
      demo.assertPassesAndCleansUp();
    }
  }

  @Test
  void cleansUpWhenInterrupted(@TempDir Path directory) throws IOException, InterruptedException {
    try (var demo = ForkedDemo.start(directory)) {
      var forked = demo.forked();
      assertThat(Await.until(Duration.ofSeconds(150), () -> ForkedDemo.runningCharons() >= 3))
          .as(forked.readOutput())
          .isTrue();
      assertThat(ForkedDemo.leftovers()).as("before").isNotEmpty();
      forked.interrupt();
      assertThat(forked.process().waitFor(45, TimeUnit.SECONDS)).isTrue();
      assertThat(forked.process().exitValue()).isNotZero();
      assertThat(forked.readOutput()).contains("interrupted: cleaning up");
      assertThat(ForkedDemo.leftovers()).isEmpty();
    }
  }
}
