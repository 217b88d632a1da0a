// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.AuditEventCause;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.Report;
import io.selvedge.model.TimestampedAuditReport;
import io.selvedge.report.ReportAck;
import io.selvedge.report.ReportAck.EpochOpened;
import io.selvedge.report.ReportAck.Journaled;
import io.selvedge.wire.ReportMessage.Batch;
import io.selvedge.wire.ReportMessage.FromNode;
import io.selvedge.wire.ReportMessage.OpenEpoch;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Contract tests that every {@link AuditReportSink} implementation must pass. */
public abstract class AuditReportSinkContract {
  protected abstract AuditReportSink sink();

  /** Returns the sequence numbers that were journaled for the test node, in journal order. */
  protected abstract List<Long> journaled() throws Exception;

  @Test
  void journalsEachSequenceNumberOnce() throws Exception {
    assertThat(submit(new OpenEpoch(7, 0))).isEqualTo(new EpochOpened(1, 0, true));
    assertThat(submit(batch(1, 1, 3))).isEqualTo(new Journaled(1, 3));
    assertThat(submit(batch(1, 1, 3))).isEqualTo(new Journaled(1, 3));
    assertThat(submit(batch(1, 3, 4))).isEqualTo(new Journaled(1, 4));
    assertThat(journaled()).containsExactly(1L, 2L, 3L, 4L);
  }

  @Test
  void ignoresOutOfOrderBatch() throws Exception {
    submit(new OpenEpoch(7, 0));
    assertThat(submit(batch(1, 2, 3))).isEqualTo(new Journaled(1, 0));
    assertThat(journaled()).isEmpty();
  }

  @Test
  void newEpochReturnsLastNumberOfPreviousEpoch() throws Exception {
    submit(new OpenEpoch(7, 0));
    submit(batch(1, 1, 3));
    assertThat(submit(new OpenEpoch(8, 1))).isEqualTo(new EpochOpened(2, 3, false));
    assertThat(submit(new OpenEpoch(8, 1))).isEqualTo(new EpochOpened(2, 3, false));
    assertThat(submit(batch(1, 4, 4))).isEqualTo(new Journaled(2, 0));
    assertThat(journaled()).containsExactly(1L, 2L, 3L);
  }

  public final ReportAck submit(FromNode message) {
    return sink()
        .submit(OutboxHarness.NODE, message)
        .toCompletableFuture()
        .orTimeout(20, TimeUnit.SECONDS)
        .join();
  }

  public static Batch batch(long epoch, long first, long last) {
    var reports =
        LongStream.rangeClosed(first, last)
            .mapToObj(number ->
                new TimestampedAuditReport(
                    Instant.EPOCH,
                    new HybridTimestamp(number, 0),
                    new Report.Started("", AuditEventCause.of("number " + number))))
            .toList();
    return new Batch(epoch, 1, first, reports);
  }
}
