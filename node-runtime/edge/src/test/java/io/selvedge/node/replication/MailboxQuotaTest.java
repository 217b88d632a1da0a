// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.node.status.QueueStats;
import io.selvedge.ratelimit.FloodLimits;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * Tests that a flood of messages can neither exhaust the heap nor use up the mailbox quota of other
 * senders.
 */
class MailboxQuotaTest {
  private static final int SIZE = 1_200;

  private final MailboxQuota<Integer> inbox = new MailboxQuota<>();

  @Test
  void floodingSenderLeavesRoomForOthers() {
    int accepted = flood(1, 10_000);
    assertThat(accepted).isPositive().isLessThan(FloodLimits.MAX_SENDER_MAILBOX_BYTES / SIZE);
    assertThat(inbox.takeOverrun()).isEqualTo(10_000 - accepted);
    assertThat(inbox.takeOverrun()).isZero();
    assertThat(inbox.backlog()).isEqualTo(new QueueStats(accepted, 10_000 - accepted));
    assertThat(inbox.tryAcquire(2, SIZE)).isTrue();
  }

  @Test
  void limitsTotalSizeAcrossSenders() {
    int accepted = 0;
    for (int sender = 0; sender < 1_000; sender++) {
      accepted += flood(sender, 1_000);
    }
    assertThat(accepted * SIZE)
        .isLessThan(FloodLimits.MAX_MAILBOX_BYTES)
        .isGreaterThan(FloodLimits.MAX_MAILBOX_BYTES / 2);
  }

  @Test
  void releasesQuotaWhenMessageIsProcessed() {
    int accepted = flood(1, 10_000);
    for (int i = 0; i < accepted; i++) {
      inbox.release(1, SIZE);
    }
    assertThat(inbox.backlog().length()).isZero();
    assertThat(flood(1, 10_000)).isEqualTo(accepted);
  }

  @Test
  void chargesQuotaForEmptyMessages() {
    int accepted = 0;
    while (accepted < 10_000 && inbox.tryAcquire(1, 0)) {
      accepted++;
    }
    assertThat(accepted).isLessThan(2_000);
  }

  private int flood(int sender, int messages) {
    int accepted = 0;
    for (int i = 0; i < messages; i++) {
      accepted += inbox.tryAcquire(sender, SIZE) ? 1 : 0;
    }
    return accepted;
  }

  @Test
  void shedsNewExchangesBeforeOngoingOnesWhenBacklogged() {
    var overloaded = new MailboxQuota<String>();
    var second = Duration.ofSeconds(1);
    assertThat(overloaded.isTooLate(Duration.ofMinutes(1), () -> true))
        .as("the backlog is short")
        .isFalse();
    for (int i = 0; i < 20; i++) {
      overloaded.tryAcquire("edge" + i, 100);
    }

    assertThat(overloaded.isTooLate(Duration.ZERO, () -> true)).isFalse();
    assertThat(overloaded.isTooLate(second, () -> false)).isFalse();
    assertThat(overloaded.isTooLate(second, () -> true)).isTrue();
    assertThat(overloaded.isTooLate(Duration.ofMinutes(1), () -> false)).isTrue();
    assertThat(overloaded.takeOverrun()).isEqualTo(2);
  }
}
