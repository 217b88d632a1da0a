// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.AuditEventCause;
import io.selvedge.model.Report;
import io.selvedge.node.status.QueueStats;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReportQueueTest {
  private static final Report DECISION = new Report.Started("", AuditEventCause.of("why"));
  private static final Report TELEMETRY =
      new Report.RecordRejected("a", 1, AuditEventCause.of("why"));

  @Test
  void returnsEachReportOnce() {
    var queue = new ReportQueue(10);
    queue.offer(List.of(DECISION, TELEMETRY));
    assertThat(queue.drain().reports()).containsExactly(DECISION, TELEMETRY);
    assertThat(queue.drain().reports()).isEmpty();
  }

  @Test
  void dropsTelemetryFirstAndCountsDrops() {
    var queue = new ReportQueue(10);
    IntStream.range(0, 20).forEach(_ -> queue.offer(TELEMETRY));
    IntStream.range(0, 7).forEach(_ -> queue.offer(DECISION));
    assertThat(queue.backlog()).isEqualTo(new QueueStats(10, 17));
    var taken = queue.drain();
    assertThat(taken.reports()).hasSize(10).filteredOn(DECISION::equals).hasSize(5);
    assertThat(taken.dropped()).isEqualTo(17);
    assertThat(queue.drain().dropped()).isZero();
    assertThat(queue.backlog()).isEqualTo(new QueueStats(0, 17));
  }

  @Test
  void aggregatesManyRejectionsIntoFewReports() {
    var rejections = new PerSenderGossipRejectionCounter();
    for (int i = 0; i < 1_000; i++) {
      rejections.count("10.0.0." + i % 50, "the signature is invalid");
    }
    var reports = rejections.take();
    assertThat(reports).hasSize(33);
    assertThat(reports.stream().mapToInt(each -> ((Report.RecordRejected) each).times()).sum())
        .isEqualTo(1_000);
    assertThat(rejections.take()).isEmpty();
  }
}
