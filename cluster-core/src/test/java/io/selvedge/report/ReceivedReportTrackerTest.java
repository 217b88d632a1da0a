// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.AuditEventCause;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.Report;
import io.selvedge.model.Report.LostReportsPlaceholder;
import io.selvedge.model.TimestampedAuditReport;
import io.selvedge.report.ReceivedReportTracker.MissingRange;
import io.selvedge.report.ReceivedReportTracker.NumberedReport;
import io.selvedge.wire.ReportMessage.Batch;
import io.selvedge.wire.ReportMessage.OpenEpoch;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ReceivedReportTrackerTest {
  private final ReceivedReportTracker opened =
      ReceivedReportTracker.EMPTY.open(new OpenEpoch(5, 0));

  @Test
  void acceptsEachNumberOnceAndInOrder() {
    var first = opened.accept(batch(1, 1, 1, 3));
    assertThat(numbers(first)).containsExactly(1L, 2L, 3L);
    assertThat(numbers(first.next().accept(batch(1, 1, 1, 3)))).isEmpty();
    assertThat(numbers(first.next().accept(batch(1, 1, 2, 5)))).containsExactly(4L, 5L);
    assertThat(numbers(first.next().accept(batch(1, 1, 5, 6)))).isEmpty();
  }

  @Test
  void rejectedBatchLeavesStateUnchanged() {
    var accepted = opened.accept(batch(1, 1, 1, 3)).next();
    assertThat(accepted.accept(batch(1, 1, 1, 2)).next()).isEqualTo(accepted);
    assertThat(accepted.accept(batch(1, 1, 9, 9)).next()).isEqualTo(accepted);
  }

  @Test
  void newEpochClosesPreviousEpoch() {
    var accepted = opened.accept(batch(1, 1, 1, 3)).next();
    var next = accepted.open(new OpenEpoch(6, 1));
    assertThat(next.receipt(new OpenEpoch(6, 1))).isEqualTo(new ReportAck.EpochOpened(2, 3, false));
    assertThat(numbers(next.accept(batch(1, 1, 4, 4)))).isEmpty();
    assertThat(next.receipt(batch(1, 1, 4, 4))).isEqualTo(new ReportAck.Journaled(2, 0));
    assertThat(numbers(next.accept(batch(2, 1, 1, 2)))).containsExactly(1L, 2L);
  }

  @Test
  void repeatedHelloIsIdempotent() {
    var again = opened.open(new OpenEpoch(5, 0));
    assertThat(again).isEqualTo(opened);
    assertThat(again.receipt(new OpenEpoch(5, 0))).isEqualTo(new ReportAck.EpochOpened(1, 0, true));
  }

  @Test
  void newEpochExceedsEpochKnownToNode() {
    assertThat(ReceivedReportTracker.EMPTY.open(new OpenEpoch(1, 9)).epoch()).isEqualTo(10);
  }

  @Test
  void reportsNumbersLostByJournalAsMissing() {
    var accepted = opened.accept(batch(1, 5, 5, 6));
    assertThat(accepted.missing()).isEqualTo(new MissingRange(1, 4));
    assertThat(numbers(accepted)).containsExactly(5L, 6L);
    assertThat(accepted.next().lastAccepted(1)).isEqualTo(6);
    var higher = accepted.next().accept(batch(3, 2, 2, 2));
    assertThat(higher.missing()).isEqualTo(new MissingRange(1, 1));
    assertThat(higher.next().epoch()).isEqualTo(3);
  }

  @Test
  void acceptsRemainderOfGrownGap() {
    var accepted = opened.accept(batch(1, 1, 1, 3)).next();
    var gap =
        new LostReportsPlaceholder(
            LostReportsPlaceholder.LossCause.NO_ROOM, 6, HybridTimestamp.ZERO);
    var grown = new Batch(1, 2, 2, List.of(reported(gap)));
    assertThat(accepted.accept(grown).fresh())
        .containsExactly(
            new NumberedReport(
                4,
                reported(
                    new LostReportsPlaceholder(
                        LostReportsPlaceholder.LossCause.NO_ROOM, 4, HybridTimestamp.ZERO))));
    assertThat(accepted.accept(grown).next().lastAccepted(1)).isEqualTo(7);
  }

  @Test
  void acceptsReportsAboveLimitWhenResent() {
    assertThat(opened.accept(batch(1, 1, 1, 5), 0).next()).isEqualTo(opened);
    var partial = opened.accept(batch(1, 1, 1, 5), 2);
    assertThat(numbers(partial)).containsExactly(1L, 2L);
    assertThat(partial.next().lastAccepted(1)).isEqualTo(2);
    assertThat(numbers(partial.next().accept(batch(1, 1, 1, 5), 9))).containsExactly(3L, 4L, 5L);
  }

  /** The journal may persist any prefix of the events that one batch produced. */
  @Test
  void resumesFromPartlyPersistedBatch() {
    var afterMissing = opened.acceptedUpTo(1, 4);
    assertThat(numbers(afterMissing.accept(batch(1, 5, 5, 6)))).containsExactly(5L, 6L);
    assertThat(opened.accept(batch(1, 5, 5, 6)).next())
        .isEqualTo(afterMissing.acceptedUpTo(1, 5).acceptedUpTo(1, 6));
  }

  @Test
  void retainsOnlyLatestEpochs() {
    var inbox = opened;
    for (int nonce = 10; nonce < 10 + 2 * ReceivedReportTracker.EPOCHS_MAX; nonce++) {
      inbox = inbox.open(new OpenEpoch(nonce, 0));
    }
    assertThat(inbox.upTo()).hasSize(ReceivedReportTracker.EPOCHS_MAX).containsKey(inbox.epoch());
  }

  private static Stream<Long> numbers(ReceivedReportTracker.BatchAcceptResult accepted) {
    return accepted.fresh().stream().map(NumberedReport::number);
  }

  private static Batch batch(long epoch, long base, long first, long last) {
    var reports = new ArrayList<TimestampedAuditReport>();
    for (long number = first; number <= last; number++) {
      reports.add(reported(new Report.Started("", AuditEventCause.of("number " + number))));
    }
    return new Batch(epoch, base, first, reports);
  }

  private static TimestampedAuditReport reported(Report report) {
    return new TimestampedAuditReport(Instant.EPOCH, HybridTimestamp.ZERO, report);
  }
}
