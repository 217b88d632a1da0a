// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.ConfigFactory;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class MailboxLimiterTest {
  private final List<String> overflowed = new CopyOnWriteArrayList<>();
  private final MailboxLimiter mailboxes = new MailboxLimiter(overflowed::add);

  @Test
  void countsDroppedMessagesAndReportsOverflowOnce() throws InterruptedException {
    var blocked = new CountDownLatch(1);
    var release = new CountDownLatch(1);
    var processed = new AtomicInteger();
    var system =
        ActorSystem.<String>create(
            Behaviors.receiveMessage(_ -> {
              blocked.countDown();
              release.await();
              processed.incrementAndGet();
              return Behaviors.same();
            }),
            "bounded",
            mailboxes.setup(ConfigFactory.defaultReference()));
    try {
      system.tell("first");
      blocked.await();

      for (int i = 0; i < MailboxLimiter.CAPACITY + 3; i++) {
        system.tell("more");
      }

      assertThat(mailboxes.dropped()).isEqualTo(3);
      assertThat(mailboxes.queued()).isGreaterThanOrEqualTo(MailboxLimiter.CAPACITY);
      assertThat(overflowed).containsExactly("/user");
      release.countDown();
      await()
          .until(() -> processed.get() == MailboxLimiter.CAPACITY + 1 && mailboxes.queued() == 0);
    } finally {
      release.countDown();
      system.terminate();
    }
  }
}
