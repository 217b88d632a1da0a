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

class MailboxesTest {
    private final List<String> full = new CopyOnWriteArrayList<>();
    private final Mailboxes mailboxes = new Mailboxes(full::add);

    @Test
    void p8_whatAnActorThatStandsStillHasNoRoomForIsCountedAndToldOnce()
            throws InterruptedException {
        var stands = new CountDownLatch(1);
        var goesOn = new CountDownLatch(1);
        var taken = new AtomicInteger();
        var system =
                ActorSystem.<String>create(
                        Behaviors.receiveMessage(_ -> {
                            stands.countDown();
                            goesOn.await();
                            taken.incrementAndGet();
                            return Behaviors.same();
                        }),
                        "bounded",
                        mailboxes.setup(ConfigFactory.defaultReference()));
        try {
            system.tell("first");
            stands.await();

            for (int i = 0; i < Mailboxes.CAPACITY + 3; i++) {
                system.tell("more");
            }

            assertThat(mailboxes.shed()).isEqualTo(3);
            assertThat(mailboxes.waiting()).isGreaterThanOrEqualTo(Mailboxes.CAPACITY);
            assertThat(full).containsExactly("/user");
            goesOn.countDown();
            await().until(() -> taken.get() == Mailboxes.CAPACITY + 1 && mailboxes.waiting() == 0);
        } finally {
            goesOn.countDown();
            system.terminate();
        }
    }
}
