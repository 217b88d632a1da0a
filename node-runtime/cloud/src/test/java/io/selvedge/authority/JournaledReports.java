// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.actors.node.NodeEvent;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.report.InMemoryReportSink;
import io.selvedge.report.ReceivedReportTracker;
import java.util.Optional;

/** Converts the events of a Node entity to {@link InMemoryReportSink} journal entries. */
final class JournaledReports {
  private JournaledReports() {}

  /** Returns the journal entry for the event, or empty if the event is not about reports. */
  static Optional<InMemoryReportSink.JournalEntry> of(RecordSubjectId node, NodeEvent event) {
    return switch (event) {
      case NodeEvent.Reported(var id, var what, _) ->
          Optional.of(new InMemoryReportSink.Entry(node, id.epoch(), id.number(), what));
      case NodeEvent.ReportsLost(var first, var last, _, _, _) ->
          Optional.of(
              new InMemoryReportSink.SequenceGap(
                  node,
                  first.epoch(),
                  new ReceivedReportTracker.MissingRange(first.number(), last)));
      default -> Optional.empty();
    };
  }
}
