// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import com.typesafe.config.ConfigFactory;
import io.selvedge.model.Bytes;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Report;
import io.selvedge.model.TimestampedAuditReport;
import io.selvedge.node.report.ReportGatewayActor.ReportReceived;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.replication.record.SignedEnvelope;
import io.selvedge.report.ReportAck;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.ReportMessage;
import io.selvedge.wire.ReportMessage.EpochOpened;
import io.selvedge.wire.ReportMessage.OpenEpoch;
import io.selvedge.wire.ReportMessageCodec;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the limits that protect the journal from nodes that are trusted but misbehave. */
class ReportGatewayActorTest {
  private static final Instant NOW = Instant.parse("2026-11-23T04:00:00Z");
  private static final InstantSource CLOCK = InstantSource.fixed(NOW);
  private static final int HELLOS = 1_000;

  private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.load("fabric"));
  private final SmallFabric fabric = new SmallFabric("127.0.88.0/24", 3, 3);
  private final AtomicInteger sinkCalls = new AtomicInteger();
  private final AtomicInteger done = new AtomicInteger();
  private final RecordingTransport recorder = new RecordingTransport();

  @AfterEach
  void shutDown() {
    kit.shutdownTestKit();
  }

  @Test
  void rateLimitsEpochRequestsPerNode() {
    AuditReportSink sink =
        (_, _) -> {
          sinkCalls.incrementAndGet();
          return CompletableFuture.completedFuture(new ReportAck.EpochOpened(1, 0, true));
        };
    var gateway = kit.spawn(ReportGatewayActor.create(fabric.signer(0), sink, CLOCK, CLOCK));
    gateway.tell(new ReportGatewayActor.UpdateView(fabric.view()));

    for (int nonce = 1; nonce <= HELLOS; nonce++) {
      gateway.tell(hello(1, nonce));
    }

    await().atMost(Duration.ofSeconds(60)).until(() -> done.get() == HELLOS);
    int acceptedDuringFlood = sinkCalls.get();
    assertThat(acceptedDuringFlood).isBetween(1, HELLOS / 5);
    gateway.tell(hello(2, 1));
    await().atMost(Duration.ofSeconds(60)).until(() -> sinkCalls.get() == acceptedDuringFlood + 1);
  }

  @ParameterizedTest
  @CsvSource({"1, true, 1", "1, false, 5", "3, true, 1", "3, false, 5", "0, true, 5"})
  void chargesQuotaPerReportExceptForFailedOrLocalBatches(
      int node, boolean sinkSucceeds, int expectedSinkCalls) {
    AuditReportSink sink =
        (_, _) -> {
          sinkCalls.incrementAndGet();
          return sinkSucceeds
              ? CompletableFuture.completedFuture(new ReportAck.Journaled(1, 0))
              : CompletableFuture.failedFuture(new IllegalStateException("away"));
        };
    var gateway = kit.spawn(ReportGatewayActor.create(fabric.signer(0), sink, CLOCK, CLOCK));
    gateway.tell(new ReportGatewayActor.UpdateView(fabric.view()));
    var report =
        new TimestampedAuditReport(
            NOW,
            HybridTimestamp.ZERO,
            new Report.LostReportsPlaceholder(
                Report.LostReportsPlaceholder.LossCause.DISK, 1, HybridTimestamp.ZERO));
    var batch = new ReportMessage.Batch(1, 1, 1, Collections.nCopies(2_000, report));

    for (int sent = 1; sent <= 5; sent++) {
      gateway.tell(
          new ReportReceived(
              hello(node, 0).from(), batch, DISCARDING_TRANSPORT, done::incrementAndGet));
      int all = sent;
      await().until(() -> done.get() == all);
    }

    assertThat(sinkCalls).hasValue(expectedSinkCalls);
  }

  /**
   * Otherwise, all nodes would get a wrong fabric time until real time catches up with the earlier,
   * wrong clock reading.
   */
  @Test
  void sendsCorrectTimeAfterClockIsSetBack() {
    AuditReportSink sink =
        (_, _) -> CompletableFuture.completedFuture(new ReportAck.EpochOpened(1, 0, true));
    var wallClock = new AtomicReference<>(NOW.plus(Duration.ofDays(365)));
    var gateway =
        kit.spawn(ReportGatewayActor.create(fabric.signer(0), sink, wallClock::get, CLOCK));
    gateway.tell(new ReportGatewayActor.UpdateView(fabric.view()));

    gateway.tell(hello(1, 1, recorder));
    await().until(() -> recorder.times.size() == 1);
    wallClock.set(NOW);
    gateway.tell(hello(1, 2, recorder));
    await().until(() -> recorder.times.size() == 2);
    assertThat(recorder.times).last().isEqualTo(new HybridTimestamp(NOW.toEpochMilli(), 0));
  }

  private ReportReceived hello(int node, long nonce) {
    return hello(node, nonce, DISCARDING_TRANSPORT);
  }

  private ReportReceived hello(int node, long nonce, DatagramTransport transport) {
    var from =
        new ReportDatagramRouter.Sender(fabric.address(node), fabric.signer(node).key(), 150);
    return new ReportReceived(from, new OpenEpoch(nonce, 0), transport, done::incrementAndGet);
  }

  /**
   * A transport that records the time in each {@code EpochOpened} message that the gateway sends.
   */
  private static final class RecordingTransport implements DatagramTransport {
    final List<HybridTimestamp> times = new CopyOnWriteArrayList<>();

    @Override
    public void send(IpAddress to, Bytes datagram) {
      try {
        var body = SignedEnvelope.parse(datagram).open((_, _, _) -> true);
        if (body != null && ReportMessageCodec.decode(body) instanceof EpochOpened welcome) {
          times.add(welcome.now());
        }
      } catch (MalformedRecordException impossible) {
        throw new AssertionError(impossible);
      }
    }

    @Override
    public void close() {}
  }

  private static final DatagramTransport DISCARDING_TRANSPORT =
      new DatagramTransport() {
        @Override
        public void send(IpAddress to, Bytes datagram) {}

        @Override
        public void close() {}
      };
}
