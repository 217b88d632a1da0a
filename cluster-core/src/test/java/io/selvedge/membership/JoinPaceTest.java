// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.ActorSystem;
import akka.actor.Address;
import akka.cluster.InternalClusterAction;
import akka.dispatch.Envelope;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class JoinPaceTest {
    private final JoinPace pace = new JoinPace();

    @Test
    void i4_whoAsksWithoutEndHoldsNobodyElseUp() {
        assertThat(allowed("100.71.0.12", 0)).isEqualTo(JoinPace.AT_ONCE);
        assertThat(allowed("100.71.0.13", 0)).isEqualTo(JoinPace.AT_ONCE);
        assertThat(allowed("100.71.0.12", 2)).isEqualTo(2);
        assertThat(allowed("100.71.0.12", 1_000)).isEqualTo(JoinPace.AT_ONCE);
    }

    @Test
    void i4_mailboxesHoldJoinsToItAndNothingElse() {
        var system = ActorSystem.create();
        try {
            var nobody = system.deadLetters();
            var mailbox = new CountedMailbox.Messages(new Mailboxes(_ -> {}));
            var join = new InternalClusterAction.InitJoin(system.settings().config());
            for (int i = 0; i < 1_000; i++) {
                mailbox.enqueue(nobody, Envelope.apply(join, nobody, system));
                mailbox.enqueue(nobody, Envelope.apply("other", nobody, system));
            }
            assertThat(mailbox.numberOfMessages()).isBetween(1_000 + JoinPace.AT_ONCE, 1_100);
        } finally {
            system.terminate();
        }
    }

    private long allowed(String host, int pauses) {
        long nanos = JoinPace.BETWEEN.multipliedBy(pauses).toNanos();
        return IntStream.range(0, 100)
                .filter(port -> pace.allows(new Address("akka", "selvedge", host, port), nanos))
                .count();
    }
}
