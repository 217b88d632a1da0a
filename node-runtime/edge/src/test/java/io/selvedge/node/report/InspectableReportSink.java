// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import java.util.List;

/**
 * An {@link AuditReportSink} under test, together with read access to the entries that the sink has
 * journaled.
 */
public interface InspectableReportSink {
  AuditReportSink sink();

  /** Returns the journaled entries, oldest first. */
  List<InMemoryReportSink.JournalEntry> journal();

  /** Returns an in-memory sink that never evicts entries. */
  static InspectableReportSink ofMemory() {
    var sink = new InMemoryReportSink(Integer.MAX_VALUE);
    return new InspectableReportSink() {
      @Override
      public AuditReportSink sink() {
        return sink;
      }

      @Override
      public List<InMemoryReportSink.JournalEntry> journal() {
        return sink.journal();
      }
    };
  }
}
