// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.Report;
import io.selvedge.model.Report.LostReportsPlaceholder;
import io.selvedge.model.TimestampedAuditReport;
import io.selvedge.wire.ReportCodec;

/**
 * A report stored in an outbox.
 *
 * @param first the report's first sequence number; a gap covers several numbers
 * @param size the encoded size in bytes, on disk and in a datagram
 */
record QueuedAuditReport(long first, TimestampedAuditReport timestamped, int size) {
  /** The approximate heap usage of a report in addition to its encoded size, in bytes. */
  static final int OVERHEAD = 160;

  static QueuedAuditReport of(long first, TimestampedAuditReport timestamped) {
    return new QueuedAuditReport(first, timestamped, ReportCodec.encode(timestamped).size());
  }

  /** Returns the last sequence number that the report covers. */
  long last() {
    return first + timestamped.report().numbers() - 1;
  }

  long cost() {
    return (long) size + OVERHEAD;
  }

  boolean isGap() {
    return timestamped.report() instanceof LostReportsPlaceholder;
  }

  /** Returns a copy that starts at a different sequence number. */
  QueuedAuditReport renumbered(long number) {
    return new QueuedAuditReport(number, timestamped, size);
  }

  /** Returns the gap that replaces this report when it is dropped. */
  QueuedAuditReport asGap() {
    return isGap()
        ? this
        : of(
            first,
            withReport(
                new LostReportsPlaceholder(
                    LostReportsPlaceholder.LossCause.NO_ROOM, 1, timestamped.hlc())));
  }

  /** Merges this gap with the directly following gap. */
  QueuedAuditReport mergedWith(QueuedAuditReport next) {
    var gap = (LostReportsPlaceholder) timestamped.report();
    long numbers = gap.numbers() + next.timestamped.report().numbers();
    return of(
        first, next.withReport(new LostReportsPlaceholder(gap.reason(), numbers, gap.since())));
  }

  boolean canMergeWith(QueuedAuditReport next) {
    return timestamped.report() instanceof LostReportsPlaceholder gap
        && next.timestamped.report() instanceof LostReportsPlaceholder other
        && gap.reason() == other.reason();
  }

  /** Returns the part of this gap after the given sequence number, which must be within the gap. */
  QueuedAuditReport remainderAfter(long number) {
    var gap = (LostReportsPlaceholder) timestamped.report();
    return of(
        number + 1,
        withReport(new LostReportsPlaceholder(gap.reason(), last() - number, gap.since())));
  }

  HybridTimestamp hlc() {
    return timestamped.hlc();
  }

  private TimestampedAuditReport withReport(Report report) {
    return new TimestampedAuditReport(timestamped.at(), timestamped.hlc(), report);
  }
}
