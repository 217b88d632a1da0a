// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Report.LostReportsPlaceholder;
import io.selvedge.model.TimestampedAuditReport;
import io.selvedge.wire.ReportMessage.Batch;
import io.selvedge.wire.ReportMessage.FromNode;
import io.selvedge.wire.ReportMessage.OpenEpoch;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which reports of one node have been accepted. It is the receiving counterpart of {@link
 * AuditReportOutbox}. Reports are numbered within an epoch, and a node requests a new epoch when it
 * may have lost its numbering. The inbox accepts each sequence number once, in order, and never
 * from an earlier epoch. A batch that arrives out of order is ignored, and the node retransmits it.
 *
 * <p>The inbox belongs to the node, not to its signing key: the node continues its numbering under
 * a new key, and reports received under the old key must not be accepted again.
 *
 * <p>The inbox is immutable, so that it can be part of a journaled state. Send a {@link #receipt}
 * only after the state that it acknowledges is durable.
 *
 * @param nonce the nonce of the {@link OpenEpoch} that opened the current epoch
 * @param epoch the current epoch; 0 before the first one
 * @param upTo the last accepted sequence number of each recent epoch
 * @param any whether any report has ever been accepted
 */
public record ReceivedReportTracker(
    long nonce, long epoch, SortedMap<Long, Long> upTo, boolean any) {
  private static final long PREVIOUS_EPOCH_MAX = 1L << 48;

  /**
   * The number of recent epochs (runs of report numbers) for which the last accepted sequence
   * number is remembered.
   */
  static final int EPOCHS_MAX = 64;

  public static final ReceivedReportTracker EMPTY =
      new ReceivedReportTracker(0, 0, new TreeMap<>(), false);

  public ReceivedReportTracker {
    upTo = ImmutableCopies.sortedMap(upTo);
  }

  /** A report with its first sequence number. A gap report covers several numbers. */
  public record NumberedReport(long number, TimestampedAuditReport timestamped) {}

  /**
   * A range of report sequence numbers that the journal has lost. The node discarded these reports
   * after they were acknowledged, but the inbox has no record of them.
   */
  public record MissingRange(long first, long last) {}

  /**
   * The result of accepting a batch: the updated inbox and the new reports.
   *
   * @param missing the sequence numbers before the batch that will never arrive; null if there are
   *     none
   */
  public record BatchAcceptResult(
      ReceivedReportTracker next, @Nullable MissingRange missing, List<NumberedReport> fresh) {
    public BatchAcceptResult {
      fresh = List.copyOf(fresh);
    }
  }

  /**
   * Returns the last accepted report sequence number in the given numbering epoch, or 0 if there is
   * none.
   */
  public long lastAccepted(long epoch) {
    return upTo.getOrDefault(epoch, 0L);
  }

  /**
   * Handles a node's request to restart its report numbering, and returns an inbox with a new,
   * higher epoch. Returns this inbox if the request is a retransmission with the same nonce.
   */
  public ReceivedReportTracker open(OpenEpoch hello) {
    boolean retransmitted = epoch > 0 && hello.nonce() == nonce;
    // Clamp the value so that a node cannot exhaust the range of epoch numbers.
    long previousEpoch = Math.clamp(hello.previousEpoch(), 0, PREVIOUS_EPOCH_MAX);
    return retransmitted ? this : opened(Math.max(epoch, previousEpoch) + 1, hello.nonce());
  }

  /**
   * Returns a copy in which report numbering restarts in epoch {@code next}. The nonce is stored to
   * recognize a retransmitted request.
   */
  public ReceivedReportTracker opened(long next, long requestNonce) {
    var all = new TreeMap<>(upTo);
    all.put(next, 0L);
    return new ReceivedReportTracker(requestNonce, next, latest(all), any);
  }

  /**
   * Returns a copy in which the reports of an epoch have been accepted up to the given sequence
   * number.
   */
  public ReceivedReportTracker acceptedUpTo(long current, long number) {
    var all = new TreeMap<>(upTo);
    all.put(current, number);
    return new ReceivedReportTracker(nonce, current, latest(all), true);
  }

  /** Returns the receipt for a message that has already been applied to this inbox. */
  public ReportAck receipt(FromNode message) {
    return switch (message) {
      case OpenEpoch hello ->
          new ReportAck.EpochOpened(epoch, lastAccepted(hello.previousEpoch()), !any);
      case Batch _ -> new ReportAck.Journaled(epoch, lastAccepted(epoch));
    };
  }

  /**
   * Accepts the new reports in a batch. If there are none, the result's {@code next} is this inbox.
   */
  public BatchAcceptResult accept(Batch batch) {
    return accept(batch, Integer.MAX_VALUE);
  }

  /**
   * Accepts at most the given number of new reports from a batch. The node will retransmit the
   * rest.
   */
  public BatchAcceptResult accept(Batch batch, int limit) {
    if (batch.epoch() < epoch) {
      return new BatchAcceptResult(this, null, List.of());
    }
    long accepted = lastAccepted(batch.epoch());
    var missing =
        accepted + 1 < batch.base() ? new MissingRange(accepted + 1, batch.base() - 1) : null;
    long position = missing == null ? accepted : missing.last();
    var fresh = new ArrayList<NumberedReport>();
    long number = batch.first();
    if (number > position + 1) {
      return new BatchAcceptResult(this, null, List.of());
    }
    for (var reported : batch.reports()) {
      if (fresh.size() >= limit) {
        break;
      }
      long last = number + reported.report().numbers() - 1;
      if (last > position) {
        fresh.add(
            number > position
                ? new NumberedReport(number, reported)
                : rest(reported, position, last));
        position = last;
      }
      number = last + 1;
    }
    return fresh.isEmpty()
        ? new BatchAcceptResult(this, null, List.of())
        : new BatchAcceptResult(acceptedUpTo(batch.epoch(), position), missing, fresh);
  }

  /**
   * Returns the remainder of a gap report whose first sequence numbers have already been accepted.
   */
  private static NumberedReport rest(TimestampedAuditReport reported, long accepted, long last) {
    var gap = (LostReportsPlaceholder) reported.report();
    var rest = new LostReportsPlaceholder(gap.reason(), last - accepted, gap.since());
    return new NumberedReport(
        accepted + 1, new TimestampedAuditReport(reported.at(), reported.hlc(), rest));
  }

  private static SortedMap<Long, Long> latest(TreeMap<Long, Long> all) {
    while (all.size() > EPOCHS_MAX) {
      all.pollFirstEntry();
    }
    return all;
  }
}
