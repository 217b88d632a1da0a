// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Runs {@code selvedge demo} to completion, as a new user would. Requires root. */
@Tag("smoke")
@ResourceLock("large-lab")
@ResourceLock("demo-lab")
class DemoIT {
  @Test
  void passesAllChecksAndCleansUp(@TempDir Path directory)
      throws IOException, InterruptedException {
    try (var demo =
        ForkedDemo.start(directory, "--cut-seconds", "25", "--restart", "edge1,cloud1")) {
      demo.assertPassesAndCleansUp();
      assertThat(demo.forked().readOutput())
          .containsPattern("encrypt with (kernel ESP|the ESP plugin)\n");
    }
  }
}
