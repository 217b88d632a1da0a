// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.Report.LostReportsPlaceholder;
import io.selvedge.model.TimestampedAuditReport;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * The state of an outbox as restored from its file. If lines may be missing, the outbox must
 * request a new epoch, because it may already have used sequence numbers that the file no longer
 * shows.
 *
 * @param epoch the current epoch; 0 if a new epoch must be requested
 * @param previousEpoch if a new epoch must be requested, the epoch of the reports up to {@code
 *     previousEpochLast}
 * @param last the last sequence number assigned
 */
record RestoredOutboxState(
    long epoch,
    long previousEpoch,
    long previousEpochLast,
    long last,
    HybridTimestamp hlc,
    List<QueuedAuditReport> reports) {
  RestoredOutboxState {
    reports = List.copyOf(reports);
  }

  static RestoredOutboxState of(List<ReportOutboxEntry> lines, boolean damaged, Instant now) {
    return new Replayer().all(lines).result(damaged, now);
  }

  /** Accumulates the outbox state line by line. */
  private static final class Replayer {
    private final Deque<QueuedAuditReport> reports = new ArrayDeque<>();
    private boolean hasHead;
    private long current;
    private long highest;
    private long highestLast;
    private long last;
    private HybridTimestamp hlc = HybridTimestamp.ZERO;

    Replayer all(List<ReportOutboxEntry> lines) {
      for (var line : lines) {
        switch (line) {
          case ReportOutboxEntry.Header head -> head(head);
          case ReportOutboxEntry.ReportLine(long epoch, long number, var timestamped) ->
              entry(epoch, QueuedAuditReport.of(number, timestamped));
          case ReportOutboxEntry.Acknowledged(long epoch, long upTo) -> acknowledged(epoch, upTo);
        }
      }
      return this;
    }

    private void head(ReportOutboxEntry.Header head) {
      hasHead = true;
      current = head.epoch();
      hlc = hlc.max(head.hlc());
      number(head.epoch(), head.last());
    }

    private void entry(long epoch, QueuedAuditReport next) {
      if (next.first() <= last && !reports.isEmpty()) {
        return; // Skip a duplicate number. The first report is never skipped, in case the
        // number in the head line is corrupt.
      }
      if ((hasHead || !reports.isEmpty()) && next.first() > last + 1) {
        var before = justBefore(next.hlc());
        var lost =
            new LostReportsPlaceholder(
                LostReportsPlaceholder.LossCause.DISK, next.first() - last - 1, before);
        reports.add(
            QueuedAuditReport.of(
                last + 1, new TimestampedAuditReport(next.timestamped().at(), before, lost)));
      }
      reports.add(next);
      hlc = hlc.max(next.hlc());
      number(epoch, next.last());
    }

    /**
     * Returns the latest timestamp before the given one. It is used for the placeholder of lost
     * reports, which must sort between the reports before and after the loss.
     */
    private static HybridTimestamp justBefore(HybridTimestamp hlc) {
      return hlc.count() > 0
          ? new HybridTimestamp(hlc.millis(), hlc.count() - 1)
          : new HybridTimestamp(Math.max(0, hlc.millis() - 1), Integer.MAX_VALUE);
    }

    private void number(long epoch, long number) {
      last = Math.max(last, number);
      if (epoch > 0) {
        highest = Math.max(highest, epoch);
        highestLast = last;
      }
    }

    private void acknowledged(long epoch, long upTo) {
      if (epoch == current || !hasHead) {
        number(epoch, upTo);
        AuditReportOutbox.drop(reports, upTo);
      }
    }

    RestoredOutboxState result(boolean damaged, Instant now) {
      if (hasHead && !damaged) {
        return current > 0
            ? new RestoredOutboxState(current, 0, 0, last, hlc, new ArrayList<>(reports))
            : new RestoredOutboxState(0, highest, highestLast, last, hlc, new ArrayList<>(reports));
      }
      var clock = new HybridClock(hlc);
      var lost = new LostReportsPlaceholder(LostReportsPlaceholder.LossCause.DISK, 1, hlc);
      reports.add(
          QueuedAuditReport.of(last + 1, new TimestampedAuditReport(now, clock.next(now), lost)));
      return new RestoredOutboxState(
          0, highest, highestLast, last + 1, clock.last(), new ArrayList<>(reports));
    }
  }
}
