// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.node.status.Backlog;
import io.selvedge.ratelimit.FloodLimits;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * Tests that a flood of messages can neither exhaust the heap nor use up the mailbox quota of other senders.
 */
class MailboxQuotaTest {
    private static final int SIZE = 1_200;

    private final MailboxQuota<Integer> inbox = new MailboxQuota<>();

    @Test
    void whoFloodsLeavesRoomForOthers() {
        int entered = flood(1, 10_000);
        assertThat(entered).isPositive().isLessThan(FloodLimits.MAX_SENDER_MAILBOX_BYTES / SIZE);
        assertThat(inbox.takeOverrun()).isEqualTo(10_000 - entered);
        assertThat(inbox.takeOverrun()).isZero();
        assertThat(inbox.backlog()).isEqualTo(new Backlog(entered, 10_000 - entered));
        assertThat(inbox.enter(2, SIZE)).isTrue();
    }

    @Test
    void allTogetherAreBounded() {
        int entered = 0;
        for (int sender = 0; sender < 1_000; sender++) {
            entered += flood(sender, 1_000);
        }
        assertThat(entered * SIZE)
                .isLessThan(FloodLimits.MAX_MAILBOX_BYTES)
                .isGreaterThan(FloodLimits.MAX_MAILBOX_BYTES / 2);
    }

    @Test
    void whatWasLookedAtMakesRoomAgain() {
        int entered = flood(1, 10_000);
        for (int i = 0; i < entered; i++) {
            inbox.leave(1, SIZE);
        }
        assertThat(inbox.backlog().length()).isZero();
        assertThat(flood(1, 10_000)).isEqualTo(entered);
    }

    @Test
    void emptyMessagesAreNotFree() {
        int entered = 0;
        while (entered < 10_000 && inbox.enter(1, 0)) {
            entered++;
        }
        assertThat(entered).isLessThan(2_000);
    }

    private int flood(int sender, int messages) {
        int entered = 0;
        for (int i = 0; i < messages; i++) {
            entered += inbox.enter(sender, SIZE) ? 1 : 0;
        }
        return entered;
    }

    @Test
    void whoIsBehindEndsConversationsBeforeItBeginsOthers() {
        var behind = new MailboxQuota<String>();
        var second = Duration.ofSeconds(1);
        assertThat(behind.isTooLate(Duration.ofMinutes(1), () -> true)).as("the backlog is short").isFalse();
        for (int i = 0; i < 20; i++) {
            behind.enter("edge" + i, 100);
        }

        assertThat(behind.isTooLate(Duration.ZERO, () -> true)).isFalse();
        assertThat(behind.isTooLate(second, () -> false)).isFalse();
        assertThat(behind.isTooLate(second, () -> true)).isTrue();
        assertThat(behind.isTooLate(Duration.ofMinutes(1), () -> false)).isTrue();
        assertThat(behind.takeOverrun()).isEqualTo(2);
    }
}
