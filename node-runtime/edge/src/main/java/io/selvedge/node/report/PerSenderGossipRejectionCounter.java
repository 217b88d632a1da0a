// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import io.selvedge.model.AuditEventCause;
import io.selvedge.model.Report;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts rejected gossip messages by sender and reason, so that a neighbor that keeps sending
 * invalid data causes only a few reports. Thread-safe.
 */
public final class PerSenderGossipRejectionCounter {
  /** The maximum number of distinct pairs of sender and reason. Further pairs share one counter. */
  private static final int PAIRS_MAX = 32;

  private static final SenderAndReason OTHERS = new SenderAndReason("others", "various reasons");

  private final Map<SenderAndReason, Integer> counts = new LinkedHashMap<>();

  private record SenderAndReason(String from, String reason) {}

  public synchronized void count(String from, String reason) {
    var pair =
        new SenderAndReason(AuditEventCause.truncate(from), AuditEventCause.truncate(reason));
    boolean separate = counts.containsKey(pair) || counts.size() < PAIRS_MAX;
    counts.merge(separate ? pair : OTHERS, 1, Math::addExact);
  }

  /** Returns the reports for the rejections since the last call, and resets the counters. */
  public synchronized List<Report> take() {
    var reports =
        counts.entrySet().stream()
            .<Report>map(counted ->
                new Report.RecordRejected(
                    counted.getKey().from(),
                    counted.getValue(),
                    AuditEventCause.of(counted.getKey().reason())))
            .toList();
    counts.clear();
    return reports;
  }
}
