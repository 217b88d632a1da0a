// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FairQueueTest {
  private int notifications;
  private final FairQueue<String, String> queue = new FairQueue<>(_ -> notifications++);

  private List<String> drain() {
    var taken = new ArrayList<String>();
    while (notifications > 0) {
      assertThat(notifications--).as("notifications in the mailbox").isEqualTo(1);
      taken.addAll(queue.take(1));
    }
    return taken;
  }

  @Test
  void servesSendersInTurnAndEachSenderInOrder() {
    List.of("a1", "a2", "a3", "a4").forEach(message -> queue.add("a", message));
    List.of("b1", "b2").forEach(message -> queue.add("b", message));

    assertThat(drain()).containsExactly("a1", "b1", "a2", "b2", "a3", "a4");
  }

  @Test
  void notifiesAgainAfterItWasEmpty() {
    queue.add("a", "first");
    assertThat(drain()).containsExactly("first");

    queue.add("a", "second");
    assertThat(drain()).containsExactly("second");
  }
}
