// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.TimestampedAuditReport;
import io.selvedge.report.ReceivedReportTracker;
import io.selvedge.report.ReportAck;
import io.selvedge.wire.ReportMessage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** An in-memory {@link AuditReportSink} that retains only the most recent reports. */
public final class InMemoryReportSink implements AuditReportSink {
  private final int max;
  private final Map<RecordSubjectId, ReceivedReportTracker> inboxes = new HashMap<>();
  private final Deque<JournalEntry> journal = new ArrayDeque<>();

  /**
   * An entry of the in-memory journal: either a numbered report of a node, or a gap for earlier
   * reports that the node no longer has.
   */
  public sealed interface JournalEntry {
    RecordSubjectId node();
  }

  /**
   * A report stored in memory. It is identified by its node, the epoch (the generation of the
   * node's outbox) and its sequence number within that epoch.
   */
  public record Entry(
      RecordSubjectId node, long epoch, long number, TimestampedAuditReport timestamped)
      implements JournalEntry {}

  /**
   * A gap in a node's report sequence, for reports that the node dropped before delivering them.
   */
  public record SequenceGap(
      RecordSubjectId node, long epoch, ReceivedReportTracker.MissingRange missing)
      implements JournalEntry {}

  /** Creates a sink that retains at most the given number of entries. */
  public InMemoryReportSink(int max) {
    this.max = max;
  }

  /** Returns the retained entries, oldest first. */
  public synchronized List<JournalEntry> journal() {
    return new ArrayList<>(journal);
  }

  @Override
  public synchronized CompletionStage<ReportAck> submit(
      RecordSubjectId node, ReportMessage.FromNode message) {
    var inbox = inboxes.getOrDefault(node, ReceivedReportTracker.EMPTY);
    var next =
        switch (message) {
          case ReportMessage.OpenEpoch hello -> inbox.open(hello);
          case ReportMessage.Batch batch -> {
            var taken = inbox.accept(batch);
            append(node, batch.epoch(), taken);
            yield taken.next();
          }
        };
    inboxes.put(node, next);
    return CompletableFuture.completedFuture(next.receipt(message));
  }

  private void append(
      RecordSubjectId node, long epoch, ReceivedReportTracker.BatchAcceptResult taken) {
    if (taken.missing() != null) {
      journal.add(new SequenceGap(node, epoch, taken.missing()));
    }
    taken
        .fresh()
        .forEach(fresh -> journal.add(new Entry(node, epoch, fresh.number(), fresh.timestamped())));
    while (journal.size() > max) {
      journal.removeFirst();
    }
  }
}
