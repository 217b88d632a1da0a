// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.nft.SenderLimitTest;
import io.selvedge.model.Bytes;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.node.status.QueueStats;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.replication.record.SignedEnvelope;
import io.selvedge.replication.record.Signer;
import io.selvedge.wire.ReportMessage;
import io.selvedge.wire.ReportMessage.OpenEpoch;
import io.selvedge.wire.ReportMessageCodec;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests that the report router authenticates and rate-limits a sender before it delivers the
 * sender's messages.
 */
class ReportDatagramRouterTest {
  private static final InstantSource CLOCK =
      InstantSource.fixed(Instant.parse("2026-11-23T04:00:00Z"));

  private final SmallFabric fabric = new SmallFabric("127.0.86.0/24", 3, 3);
  private final List<ReportMessage> received = new ArrayList<>();
  private final ReportDatagramRouter.Receiver receiver =
      new ReportDatagramRouter.Receiver() {
        @Override
        public void answer(
            ReportDatagramRouter.Sender from, ReportMessage.FromGateway message, Runnable done) {
          received.add(message);
        }

        @Override
        public void report(
            ReportDatagramRouter.Sender from, ReportMessage.FromNode message, Runnable done) {
          received.add(message);
        }
      };
  private final ReportDatagramRouter router =
      new ReportDatagramRouter(SmallFabric.subject(0), fabric::view, receiver, CLOCK);

  @Test
  void acceptsOnlyTrustedSenderFromItsOwnAddress() {
    router.accept(fabric.address(2), hello(fabric.signer(1)));
    router.accept(fabric.address(1), hello(new SmallFabric("127.0.86.0/24", 1).signer(1)));
    byte[] corrupted = hello(fabric.signer(1)).toArray();
    corrupted[corrupted.length - 1] ^= 1;
    router.accept(fabric.address(1), Bytes.of(corrupted));
    assertThat(received).isEmpty();

    router.accept(fabric.address(1), hello(fabric.signer(1)));
    assertThat(received).containsExactly(new OpenEpoch(7, 0));
  }

  @Test
  void rateLimitsMessagesFromEdge() {
    var hello = hello(fabric.signer(1));
    for (int i = 0; i < 250; i++) {
      router.accept(fabric.address(1), hello);
    }
    int acceptedDuringFlood = received.size();
    assertThat(acceptedDuringFlood).isBetween(FloodLimits.REPORT_MESSAGES.burst(), 200);

    router.accept(fabric.address(2), hello(fabric.signer(2)));
    assertThat(received).hasSize(acceptedDuringFlood + 1);
  }

  @Test
  void rateLimitsOtherCloudNodeUntilEdgesSendReports() {
    var hello = hello(fabric.signer(3));
    for (int i = 0; i < 250; i++) {
      router.accept(fabric.address(3), hello);
    }
    int acceptedDuringFlood = received.size();
    assertThat(acceptedDuringFlood).isBetween(FloodLimits.REPORT_MESSAGES.burst(), 200);

    for (int i = 0; i < 20; i++) {
      router.accept(fabric.address(1), hello(fabric.signer(1)));
      router.accept(fabric.address(3), hello);
    }
    assertThat(received).hasSize(acceptedDuringFlood + 40);
  }

  @Test
  void doesNotRateLimitAcksFromGateway() {
    var edgeRouter =
        new ReportDatagramRouter(SmallFabric.subject(1), fabric::view, receiver, CLOCK);
    var body =
        ReportMessageCodec.encode(
            new ReportMessage.Ack(fabric.signer(1).key(), 1, 1, HybridTimestamp.ZERO));
    var ack = SignedEnvelope.sign(fabric.signer(0), body);
    for (int i = 0; i < 250; i++) {
      edgeRouter.accept(fabric.address(0), ack);
    }

    assertThat(received).hasSize(250);
  }

  /** The receiver in this test never completes a message, so the backlog only grows. */
  @Test
  void countsQueuedAndDroppedMessages() {
    for (int i = 0; i < 300; i++) {
      router.accept(fabric.address(0), hello(fabric.signer(0)));
    }
    assertThat(router.reports()).isEqualTo(new QueueStats(256, 44));
    assertThat(router.answers()).isEqualTo(new QueueStats(0, 0));
  }

  @Test
  void kernelLimitAllowsReportsWithinBudget() {
    SenderLimitTest.assertLimitExceedsBudget(
        FloodLimits.NFT_REPORTS, FloodLimits.CLOUD_REPORT_BYTES);
  }

  private static Bytes hello(Signer signer) {
    var body = ReportMessageCodec.encode(new OpenEpoch(7, 0));
    return SignedEnvelope.sign(signer, body);
  }
}
