// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.Report;
import io.selvedge.model.Report.LostReportsPlaceholder;
import io.selvedge.model.TimestampedAuditReport;
import io.selvedge.wire.ReportMessage;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Stores a node's reports until the authority acknowledges them. Reports have consecutive sequence
 * numbers, and a report that has to be dropped is replaced by a {@link LostReportsPlaceholder}.
 * When space runs out, telemetry is dropped before decisions.
 *
 * <p>A sequence number is used only once per epoch. After a start from a file that may have lost
 * data, the outbox requests a new epoch, learns which reports of the previous epoch were accepted,
 * and renumbers the rest. Until then it accepts reports but sends none.
 *
 * <p>Not thread-safe. The caller writes {@link #pending} to disk, confirms this with {@link
 * #written}, and then sends the messages from {@link #due}, so no report is sent before it is on
 * disk. Times in milliseconds are on a monotonic clock.
 */
public final class AuditReportOutbox {
  /**
   * The number of acknowledged reports after which the acknowledgement must be written to disk.
   * This limits how many reports are sent again after a restart.
   */
  private static final long UNWRITTEN_ACKS_MAX = 64;

  private final OutboxSettings settings;
  private final HybridClock clock;
  private final ReportSendWindow sendWindow;
  private Deque<QueuedAuditReport> reports;
  private long bytes;
  private long epoch;
  private long previousEpoch;
  private long previousEpochLast;
  private long last;
  private long written;
  private long base;
  private long baseWritten;
  private boolean rewrite;
  private long nonce;
  private long dropped;
  private boolean isAnyDelivered;

  /** The write that is needed to bring the outbox file up to date. */
  public sealed interface PendingWrite {}

  public record NoWrite() implements PendingWrite {}

  /** Lines to append to the outbox file. */
  public record Append(List<ReportOutboxEntry> lines) implements PendingWrite {}

  /** Lines that replace the entire content of the outbox file. */
  public record Rewrite(List<ReportOutboxEntry> lines) implements PendingWrite {}

  /**
   * The statistics of an outbox.
   *
   * @param depth the number of unacknowledged reports
   * @param oldest the creation time of the oldest unacknowledged report; null if there is none
   * @param acknowledged the last acknowledged sequence number in {@code epoch}
   * @param dropped the number of reports that were replaced by gaps since the process started
   * @param isAnyDelivered whether a report was acknowledged since the process started
   */
  public record Status(
      int depth,
      long bytes,
      @Nullable Instant oldest,
      long epoch,
      long acknowledged,
      long dropped,
      boolean isAnyDelivered) {}

  private AuditReportOutbox(RestoredOutboxState replay, long nonce, OutboxSettings settings) {
    this.settings = settings;
    this.clock = new HybridClock(replay.hlc());
    this.sendWindow = new ReportSendWindow(settings);
    this.reports = new ArrayDeque<>(replay.reports());
    this.bytes = cost(reports);
    this.epoch = replay.epoch();
    this.previousEpoch = replay.previousEpoch();
    this.previousEpochLast = replay.previousEpochLast();
    this.last = replay.last();
    this.written = replay.last();
    this.base = reports.isEmpty() ? last + 1 : reports.getFirst().first();
    this.baseWritten = base;
    this.nonce = nonce;
    this.rewrite = epoch == 0;
  }

  /**
   * Restores an outbox from the lines of its file.
   *
   * @param damaged whether the file may have lost lines
   * @param nonce a value that this node has never used before, for requesting an epoch
   */
  public static AuditReportOutbox of(
      List<ReportOutboxEntry> lines,
      boolean damaged,
      Instant now,
      long nonce,
      OutboxSettings settings) {
    return new AuditReportOutbox(RestoredOutboxState.of(lines, damaged, now), nonce, settings);
  }

  /** Adds a report. If the outbox exceeds its size limit, older reports are dropped. */
  public void add(Report report, Instant now) {
    var next =
        QueuedAuditReport.of(last + 1, new TimestampedAuditReport(now, clock.next(now), report));
    reports.add(next);
    bytes += next.cost();
    last = next.last();
    if (bytes > settings.bytesMax()) {
      trim();
    }
  }

  /**
   * Records a gap for reports that were dropped for lack of space before they reached the outbox.
   */
  public void missed(long count, Instant now) {
    add(
        new LostReportsPlaceholder(LostReportsPlaceholder.LossCause.NO_ROOM, count, clock.last()),
        now);
    dropped += count;
  }

  /** Returns the data that has not been written to disk yet. */
  public PendingWrite pending() {
    if (rewrite) {
      return new Rewrite(allLines());
    }
    var lines = new ArrayDeque<ReportOutboxEntry>();
    for (var each = reports.descendingIterator(); each.hasNext(); ) {
      var next = each.next();
      if (next.first() <= written) {
        break;
      }
      lines.addFirst(new ReportOutboxEntry.ReportLine(epoch, next.first(), next.timestamped()));
    }
    boolean ackDue =
        base > baseWritten
            && (!lines.isEmpty() || reports.isEmpty() || base - baseWritten >= UNWRITTEN_ACKS_MAX);
    if (ackDue) {
      lines.addFirst(new ReportOutboxEntry.Acknowledged(epoch, base - 1));
    }
    return lines.isEmpty() ? new NoWrite() : new Append(List.copyOf(lines));
  }

  /** Confirms that the data returned by {@link #pending} is on disk. */
  public void written() {
    written = last;
    baseWritten = base;
    rewrite = false;
  }

  /**
   * Makes the next {@link #pending} write a full rewrite, which removes acknowledged reports from
   * the file.
   */
  public void compact() {
    rewrite = true;
  }

  /**
   * Returns the messages to send now. These are report batches or, while the outbox has no epoch in
   * which to number its reports, a request for an epoch.
   */
  public List<ReportMessage.FromNode> due(long millis) {
    return epoch == 0
        ? sendWindow.requestEpoch(new ReportMessage.OpenEpoch(nonce, previousEpoch), millis)
        : sendWindow.batches(reports, epoch, written, millis);
  }

  /**
   * Handles a gateway's response: an acknowledgement of reports, or a new epoch in which report
   * numbering restarts.
   */
  public void received(ReportMessage.FromGateway message, long millis) {
    clock.follow(message.now());
    switch (message) {
      case ReportMessage.EpochOpened welcome -> {
        if (epoch == 0 && welcome.nonce() == nonce) {
          adoptEpoch(welcome);
        }
      }
      case ReportMessage.Ack(_, long acked, long upTo, _) -> {
        if (epoch != 0 && (acked > epoch || (acked == epoch && upTo > written))) {
          requestEpoch();
        } else if (acked == epoch && upTo >= base) {
          drop(reports, upTo);
          base = upTo + 1;
          isAnyDelivered = true;
          bytes = cost(reports);
          sendWindow.acknowledged(upTo, millis);
        }
      }
    }
  }

  /**
   * Returns the latest hybrid logical clock timestamp that the outbox has seen, including those of
   * previous processes.
   */
  public HybridTimestamp time() {
    return clock.last();
  }

  /** Returns the number of consecutive timeouts while waiting for a gateway's response. */
  public int consecutiveTimeouts() {
    return sendWindow.consecutiveTimeouts();
  }

  public Status status() {
    var oldest = reports.peekFirst();
    return new Status(
        reports.size(),
        bytes,
        oldest == null ? null : oldest.timestamped().at(),
        epoch,
        epoch == 0 ? 0 : base - 1,
        dropped,
        isAnyDelivered);
  }

  /**
   * Removes the reports up to and including a sequence number. A gap that spans that number is
   * shortened.
   */
  static void drop(Deque<QueuedAuditReport> reports, long upTo) {
    while (!reports.isEmpty() && reports.getFirst().first() <= upTo) {
      var first = reports.removeFirst();
      if (first.last() > upTo) {
        reports.addFirst(first.remainderAfter(upTo));
      }
    }
  }

  private void requestEpoch() {
    previousEpoch = epoch;
    previousEpochLast = last;
    epoch = 0;
    nonce++;
    rewrite = true;
    sendWindow.restart();
  }

  private void adoptEpoch(ReportMessage.EpochOpened welcome) {
    drop(reports, Math.min(welcome.previousUpTo(), previousEpochLast));
    var first = reports.peekFirst();
    boolean neverMissed = previousEpoch == 0 && welcome.first();
    if (neverMissed && first != null && isLostDisk(first)) {
      reports.removeFirst();
    }
    var renumbered = new ArrayDeque<QueuedAuditReport>();
    long number = 0;
    for (var each : reports) {
      renumbered.add(each.renumbered(number + 1));
      number = renumbered.getLast().last();
    }
    reports = renumbered;
    bytes = cost(reports);
    epoch = welcome.epoch();
    previousEpoch = 0;
    previousEpochLast = 0;
    last = number;
    written = 0;
    base = 1;
    baseWritten = 1;
    rewrite = true;
    sendWindow.restart();
  }

  private static boolean isLostDisk(QueuedAuditReport first) {
    return first.timestamped().report() instanceof LostReportsPlaceholder gap
        && gap.reason() == LostReportsPlaceholder.LossCause.DISK;
  }

  private void trim() {
    long target = settings.bytesMax() / 4 * 3;
    drop(each -> each.timestamped().report().weight() == Report.Priority.TELEMETRY, target);
    if (bytes > settings.bytesMax() / 8 * 7) {
      drop(_ -> true, target);
    }
    rewrite = true;
  }

  /**
   * Replaces the oldest matching reports with gaps until the outbox fits the target size. The
   * newest report is never dropped.
   */
  private void drop(Predicate<QueuedAuditReport> droppable, long target) {
    var result = new ArrayDeque<QueuedAuditReport>();
    long excess = bytes - target;
    var newest = reports.peekLast();
    for (var each : reports) {
      var next = each;
      if (excess > 0 && !each.equals(newest) && !each.isGap() && droppable.test(each)) {
        next = each.asGap();
        dropped++;
      }
      var before = result.peekLast();
      if (before != null && before.canMergeWith(next) && before.last() != previousEpochLast) {
        next = result.removeLast().mergedWith(next);
        excess -= before.cost();
      }
      result.add(next);
      excess -= each.cost() - next.cost();
    }
    reports = result;
    bytes = cost(reports);
  }

  private List<ReportOutboxEntry> allLines() {
    var lines = new ArrayList<ReportOutboxEntry>();
    long before = reports.isEmpty() ? last : reports.getFirst().first() - 1;
    lines.add(new ReportOutboxEntry.Header(epoch, before, clock.last()));
    for (var each : reports) {
      long entryEpoch = epoch == 0 && each.first() <= previousEpochLast ? previousEpoch : epoch;
      lines.add(new ReportOutboxEntry.ReportLine(entryEpoch, each.first(), each.timestamped()));
    }
    return List.copyOf(lines);
  }

  private static long cost(Deque<QueuedAuditReport> reports) {
    return reports.stream().mapToLong(QueuedAuditReport::cost).sum();
  }
}
