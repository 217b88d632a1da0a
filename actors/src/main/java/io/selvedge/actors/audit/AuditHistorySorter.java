// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Set;

/**
 * Sorts the history entries of one entity into the order in which they happened.
 *
 * <p>Entries are sorted by timestamp, with one exception. If one node reports a working tunnel
 * after its peer has reported the tunnel's removal, the removal is moved after that report. A
 * tunnel cannot work once either node has removed it, so such timestamps only reflect the different
 * clocks and polling times of the two nodes.
 */
final class AuditHistorySorter {
  static final Comparator<AuditHistoryEntry> BY_TIME =
      Comparator.comparing(AuditHistoryEntry::happened)
          .thenComparingLong(AuditHistoryEntry::sequence);

  private static final String PLANNED = "planned";
  private static final String REMOVED = "removed";
  private static final Set<String> TUNNEL_UP_EVENTS =
      Set.of("established", "relayed", "moved", "rekeyed");

  private AuditHistorySorter() {}

  /** Tracks the most recent history entries that one node of a tunnel reported. */
  private static final class TunnelEndTracker {
    int planned = -1;
    int removed = -1;
    AuditHistoryEntry last;

    TunnelEndTracker(AuditHistoryEntry last) {
      this.last = last;
    }
  }

  static List<AuditHistoryEntry> of(Collection<AuditHistoryEntry> entries) {
    var byTime = entries.stream().sorted(BY_TIME).toList();
    var ordered = new ArrayList<AuditHistoryEntry>();
    var ends = new HashMap<String, TunnelEndTracker>();
    for (int i = 0; i < byTime.size(); i++) {
      var entry = byTime.get(i);
      ordered.add(entry);
      if (entry.reporter() == null) {
        continue; // The entry is a decision of the authority, not a node's report.
      }
      var own = ends.computeIfAbsent(entry.reporter(), _ -> new TunnelEndTracker(entry));
      own.last = entry;
      switch (entry.event()) {
        case PLANNED -> own.planned = i;
        case REMOVED -> own.removed = i;
        default -> {
          if (TUNNEL_UP_EVENTS.contains(entry.event())) {
            for (var other : ends.values()) {
              boolean sameTunnel = own.planned < other.removed;
              if (sameTunnel && other.last.event().equals(REMOVED)) {
                ordered.remove(other.last);
                ordered.add(other.last);
              }
            }
          }
        }
      }
    }
    return List.copyOf(ordered);
  }
}
