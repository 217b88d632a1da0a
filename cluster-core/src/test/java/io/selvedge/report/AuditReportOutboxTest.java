// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.AuditEventCause;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.Report;
import io.selvedge.model.Report.LostReportsPlaceholder;
import io.selvedge.model.Report.PathKind;
import io.selvedge.model.Report.TunnelStage;
import io.selvedge.model.TimestampedAuditReport;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.replication.gossip.GossipRateLimitTier;
import io.selvedge.testing.TestKeys;
import io.selvedge.wire.ReportMessage;
import io.selvedge.wire.ReportMessage.Ack;
import io.selvedge.wire.ReportMessage.Batch;
import io.selvedge.wire.ReportMessage.EpochOpened;
import io.selvedge.wire.ReportMessage.OpenEpoch;
import io.selvedge.wire.ReportMessageCodec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AuditReportOutboxTest {
  private static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");
  private static final OutboxSettings SMALL =
      new OutboxSettings(
          12_000,
          400,
          3,
          Duration.ofMillis(500),
          Duration.ofSeconds(4),
          GossipRateLimitTier.AUTHORITY);

  private final List<ReportOutboxEntry> file = new ArrayList<>();
  private AuditReportOutbox outbox = open(false, 1);

  @Test
  void requestsEpochBeforeSendingReports() {
    outbox.add(decision(1), NOW);
    write();
    assertThat(outbox.due(0)).containsExactly(new OpenEpoch(1, 0));
    welcome(1, 1, 0, true);
    assertThat(outbox.due(0)).isEmpty();
    write();
    assertThat(reports(outbox.due(0))).containsExactly(decision(1));
  }

  @Test
  void reportsNoGapOnFirstStart() {
    welcome(1, 1, 0, true);
    assertThat(outbox.status().depth()).isZero();
  }

  @Test
  void reportsGapWhenKnownNodeStartsWithEmptyDisk() {
    welcome(1, 5, 0, false);
    write();
    assertThat(reports(outbox.due(0)))
        .singleElement()
        .isInstanceOfSatisfying(
            LostReportsPlaceholder.class,
            gap -> assertThat(gap.reason()).isEqualTo(LostReportsPlaceholder.LossCause.DISK));
  }

  @Test
  void sendsOnlyPersistedReports() {
    openFirstEpoch();
    outbox.add(decision(1), NOW);
    assertThat(outbox.due(0)).isEmpty();
    write();
    outbox.add(decision(2), NOW);
    assertThat(reports(outbox.due(0))).containsExactly(decision(1));
  }

  @Test
  void sendsOneWindowAndAdvancesOnAck() {
    openFirstEpoch();
    for (int i = 1; i <= 40; i++) {
      outbox.add(decision(i), NOW);
    }
    write();
    var window = batches(outbox.due(0));
    assertThat(window).hasSize(SMALL.window());
    assertThat(window)
        .allSatisfy(batch ->
            assertThat(ReportMessageCodec.encode(batch).size())
                .isLessThanOrEqualTo(SMALL.datagram()));
    assertThat(outbox.due(10)).isEmpty();
    long upTo = window.getFirst().reports().size();
    ack(1, upTo, 20);
    assertThat(batches(outbox.due(20)))
        .singleElement()
        .satisfies(next -> assertThat(next.base()).isEqualTo(upTo + 1));
  }

  @Test
  void staysWithinRateLimitWithImmediateAcks() {
    openFirstEpoch();
    int sent = 0;
    int added = 0;
    for (long millis = 1; millis <= 60_000; millis += 2) {
      if (outbox.status().depth() == 0) {
        outbox.add(decision(++added), NOW);
        outbox.written();
      }
      for (var batch : batches(outbox.due(millis))) {
        ack(1, batch.first(), millis);
        sent++;
      }
      assertThat(sent)
          .isLessThanOrEqualTo(
              FloodLimits.PEAK_SEND.burst()
                  + 1
                  + (int) millis * FloodLimits.AUTHORITY_PEAK_SEND.tokens() / 1_000);
    }

    int allowed = FloodLimits.GOSSIP_SEND.burst() + 60 * FloodLimits.REPORT_SEND.tokens();
    assertThat(sent).isBetween(allowed - 2, allowed + 1);
    assertThat(outbox.consecutiveTimeouts()).isZero();
  }

  @Test
  void connectorUsesPeakRateOfEdge() {
    outbox =
        AuditReportOutbox.of(
            file,
            false,
            NOW,
            1,
            OutboxSettings.DEFAULT.with(1 << 20, GossipRateLimitTier.CONNECTOR));
    openFirstEpoch();
    int sent = 0;
    for (int millis = 1; millis <= 2_001; millis += 4) {
      outbox.add(decision(millis), NOW);
      outbox.written();
      for (var batch : batches(outbox.due(millis))) {
        ack(1, batch.first() + batch.reports().size() - 1, millis);
        sent++;
      }
    }
    int allowed = FloodLimits.PEAK_SEND.burst() + 2 * FloodLimits.PEAK_SEND.tokens();
    assertThat(sent).isBetween(allowed - 2, allowed + 1);
  }

  @Test
  void edgeStaysWithinJournalQuota() {
    outbox =
        AuditReportOutbox.of(
            file, false, NOW, 1, OutboxSettings.DEFAULT.with(1 << 20, GossipRateLimitTier.EDGE));
    openFirstEpoch();
    IntStream.range(0, 1_000).forEach(number -> outbox.add(decision(number), NOW));
    write();
    var gatewayQuota = NodeReportQuota.forGateway(_ -> {});

    for (long millis = 1; millis <= 120_000; millis += 100) {
      for (var batch : batches(outbox.due(millis))) {
        assertThat(gatewayQuota.isExhausted(NOW.plusMillis(millis))).isFalse();
        gatewayQuota.spend(batch);
        ack(1, batch.first() + batch.reports().size() - 1, millis);
      }
    }

    assertThat(outbox.status().depth()).isZero();
    assertThat(outbox.consecutiveTimeouts()).isZero();
  }

  /**
   * A cloud node does not limit itself to its journal quota. It resends the batches that are
   * rejected.
   */
  @ParameterizedTest
  @CsvSource({"500, 0, 2", "2, 50, 120"})
  void cloudNodeBacklogDrainsFasterWithMoreNodes(int nodes, long secondsMin, long secondsMax) {
    outbox = AuditReportOutbox.of(file, false, NOW, 1, OutboxSettings.DEFAULT);
    openFirstEpoch();
    IntStream.range(0, 1_000).forEach(number -> outbox.add(decision(number), NOW));
    write();
    var quota =
        new NodeReportQuotaTable().ofCloudNode(new RecordSubjectId("beijing", "hub"), nodes);

    long millis = 1;
    for (; outbox.status().depth() > 0 && millis < 600_000; millis += 100) {
      for (var batch : batches(outbox.due(millis))) {
        if (!quota.isExhausted(NOW.plusMillis(millis))) {
          quota.spend(batch);
          ack(1, batch.first() + batch.reports().size() - 1, millis);
        }
      }
    }

    assertThat(millis / 1_000).isBetween(secondsMin, secondsMax);
  }

  @Test
  void resendsWithBackoffUntilAcknowledged() {
    openFirstEpoch();
    outbox.add(decision(1), NOW);
    write();
    var first = outbox.due(0);
    assertThat(outbox.due(499)).isEmpty();
    assertThat(outbox.due(500)).isEqualTo(first);
    assertThat(outbox.due(1_499)).isEmpty();
    assertThat(outbox.due(1_500)).isEqualTo(first);
    assertThat(outbox.consecutiveTimeouts()).isEqualTo(2);
    ack(1, 1, 1_600);
    assertThat(outbox.consecutiveTimeouts()).isZero();
    assertThat(outbox.due(100_000)).isEmpty();
  }

  @Test
  void dropsTelemetryBeforeDecisionsAndRecordsGap() {
    openFirstEpoch();
    int added = 0;
    while (outbox.status().dropped() == 0) {
      outbox.add(++added % 5 == 0 ? decision(added) : telemetry(), NOW);
    }
    write();
    var retained = retainedReports();
    for (int i = 5; i <= added; i += 5) {
      assertThat(retained).contains(decision(i));
    }
    assertThat(retained.getFirst())
        .isEqualTo(
            new LostReportsPlaceholder(
                LostReportsPlaceholder.LossCause.NO_ROOM,
                4,
                new HybridTimestamp(NOW.toEpochMilli(), 1)));
    assertThat(retained.stream().mapToLong(Report::numbers).sum()).isEqualTo(added);
  }

  @Test
  void dropsOldestDecisionsFirstIntoOneGap() {
    openFirstEpoch();
    for (int i = 1; i <= 500; i++) {
      outbox.add(decision(i), NOW.plusSeconds(i));
    }
    write();
    var retained = retainedReports();
    assertThat(retained.getFirst())
        .isInstanceOfSatisfying(
            LostReportsPlaceholder.class,
            gap -> {
              assertThat(gap.reason()).isEqualTo(LostReportsPlaceholder.LossCause.NO_ROOM);
              assertThat(gap.since().millis()).isEqualTo(NOW.plusSeconds(1).toEpochMilli());
              assertThat(gap.numbers()).isEqualTo(500 - (retained.size() - 1));
            });
    assertThat(retained.getLast()).isEqualTo(decision(500));
    assertThat(retained.stream().filter(LostReportsPlaceholder.class::isInstance)).hasSize(1);
    assertThat(outbox.status().bytes()).isLessThanOrEqualTo(SMALL.bytesMax());
  }

  @Test
  void resumesAfterCleanRestart() {
    openFirstEpoch();
    outbox.add(decision(1), NOW);
    outbox.add(decision(2), NOW);
    write();
    ack(1, 1, 0);
    outbox.add(decision(3), NOW);
    write();
    outbox = open(false, 9);
    assertThat(batches(outbox.due(0)))
        .singleElement()
        .satisfies(batch -> {
          assertThat(batch.first()).isEqualTo(2);
          assertThat(batch.reports().stream().map(TimestampedAuditReport::report))
              .containsExactly(decision(2), decision(3));
        });
  }

  @Test
  void logicalClockSurvivesCompactionAndWallClockReset() {
    openFirstEpoch();
    outbox.add(decision(1), NOW);
    write();
    ack(1, 1, 0);
    outbox.compact();
    write();
    outbox = open(false, 9);
    outbox.add(decision(2), Instant.EPOCH);
    write();
    var reported = batches(outbox.due(0)).getFirst().reports().getFirst();
    assertThat(reported.hlc()).isGreaterThan(new HybridTimestamp(NOW.toEpochMilli(), 0));
    assertThat(reported.at()).isEqualTo(Instant.EPOCH);
  }

  @Test
  void dropsAcceptedReportsAndRenumbersRestAfterDamage() {
    openFirstEpoch();
    for (int i = 1; i <= 4; i++) {
      outbox.add(decision(i), NOW);
    }
    write();
    file.removeLast();
    outbox = open(true, 9);
    outbox.add(decision(5), NOW);
    write();
    assertThat(outbox.due(0)).containsExactly(new OpenEpoch(9, 1));
    welcome(9, 2, 2, false);
    write();
    var batch = batches(outbox.due(0)).getFirst();
    assertThat(batch.epoch()).isEqualTo(2);
    assertThat(batch.first()).isEqualTo(1);
    assertThat(reports(List.of(batch)))
        .satisfiesExactly(
            three -> assertThat(three).isEqualTo(decision(3)),
            gap -> assertThat(gap).isInstanceOf(LostReportsPlaceholder.class),
            five -> assertThat(five).isEqualTo(decision(5)));
  }

  @Test
  void replacesCorruptReportWithGap() {
    openFirstEpoch();
    for (int i = 1; i <= 3; i++) {
      outbox.add(decision(i), NOW);
    }
    write();
    file.removeIf(
        line -> line instanceof ReportOutboxEntry.ReportLine(_, long number, _) && number == 2);
    outbox = open(true, 9);
    welcome(9, 2, 0, false);
    write();
    var batch = batches(outbox.due(0)).getFirst();
    assertThat(reports(List.of(batch)))
        .startsWith(
            decision(1),
            new LostReportsPlaceholder(
                LostReportsPlaceholder.LossCause.DISK,
                1,
                new HybridTimestamp(NOW.toEpochMilli(), 2)))
        .contains(decision(3));
    assertThat(batch.reports().stream().map(TimestampedAuditReport::hlc))
        .isSorted()
        .doesNotHaveDuplicates();
  }

  @Test
  void requestsNewEpochOnAckOfUnassignedNumber() {
    openFirstEpoch();
    outbox.add(decision(1), NOW);
    write();
    ack(1, 100, 0);
    write();
    assertThat(outbox.due(0)).containsExactly(new OpenEpoch(2, 1));
    welcome(2, 7, 100, false);
    write();
    assertThat(outbox.status().epoch()).isEqualTo(7);
  }

  @Test
  void ignoresWelcomeWithWrongNonce() {
    welcome(77, 3, 0, false);
    assertThat(outbox.status().epoch()).isZero();
  }

  private void openFirstEpoch() {
    welcome(1, 1, 0, true);
    write();
  }

  private void welcome(long nonce, long epoch, long previousUpTo, boolean first) {
    outbox.received(
        new EpochOpened(
            TestKeys.signer(1).key(), nonce, epoch, previousUpTo, first, HybridTimestamp.ZERO),
        0);
  }

  private void ack(long epoch, long upTo, long millis) {
    outbox.received(new Ack(TestKeys.signer(1).key(), epoch, upTo, HybridTimestamp.ZERO), millis);
  }

  private AuditReportOutbox open(boolean damaged, long nonce) {
    return AuditReportOutbox.of(file, damaged, NOW, nonce, SMALL);
  }

  private void write() {
    switch (outbox.pending()) {
      case AuditReportOutbox.NoWrite _ -> {}
      case AuditReportOutbox.Append(var lines) -> file.addAll(lines);
      case AuditReportOutbox.Rewrite(var lines) -> {
        file.clear();
        file.addAll(lines);
      }
    }
    outbox.written();
  }

  /** Returns all retained reports, as they appear in the compacted file. */
  private List<Report> retainedReports() {
    outbox.compact();
    return ((AuditReportOutbox.Rewrite) outbox.pending())
        .lines().stream()
            .map(line -> line instanceof ReportOutboxEntry.ReportLine entry ? entry : null)
            .filter(Objects::nonNull)
            .map(entry -> entry.timestamped().report())
            .toList();
  }

  private static List<Batch> batches(List<ReportMessage.FromNode> messages) {
    return messages.stream().map(Batch.class::cast).toList();
  }

  private static List<Report> reports(List<? extends ReportMessage> messages) {
    return messages.stream()
        .flatMap(message -> ((Batch) message).reports().stream())
        .map(TimestampedAuditReport::report)
        .toList();
  }

  private static Report decision(int number) {
    return new Report.Started("", AuditEventCause.of("decision " + number));
  }

  private static Report telemetry() {
    return new Report.RecordRejected("outsider", 1, AuditEventCause.of("unreadable"));
  }

  @Test
  void tunnelReportsAreDecisionsExceptRekeys() {
    var peer = new RecordSubjectId("beijing", "edge2");
    for (var stage : TunnelStage.values()) {
      var weight = new Report.Tunnel(peer, stage, PathKind.LAN, AuditEventCause.of("why")).weight();
      assertThat(weight == Report.Priority.TELEMETRY).isEqualTo(stage == TunnelStage.REKEYED);
    }
  }
}
