// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class DiagnosisQueueTest {
  private final BlockingQueue<Runnable> callbacks = new LinkedBlockingQueue<>();
  private final DiagnosisQueue queue = new DiagnosisQueue(callbacks::add, () -> false, () -> 0);
  private final List<String> results = new ArrayList<>();

  @Test
  void continuesAfterDiagnosisThrowsError() throws InterruptedException {
    search(() -> {
      throw new StackOverflowError("planted");
    });
    assertThat(results).isEmpty();
    search(() -> "a firewall");
    assertThat(results).containsExactly("a firewall");
  }

  private void search(DiagnosisQueue.Task<String> search) throws InterruptedException {
    queue.request(true, DiagnosisQueue.NEVER, () -> search, results::add);
    queue.endRound(1);
    Objects.requireNonNull(
            callbacks.poll(10, TimeUnit.SECONDS), "the diagnosis did not complete in time")
        .run();
  }
}
