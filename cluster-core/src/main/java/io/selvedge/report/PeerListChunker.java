// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.Report;
import io.selvedge.model.Report.PlannedPeerRange;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Splits a node's peer list into reports that each fit into one datagram. Each report covers a
 * range of peer identifiers, and together the ranges cover all possible identifiers.
 */
final class PeerListChunker {
  private static final int CHARS_MAX = 900;

  private PeerListChunker() {}

  static List<Report> of(SortedMap<RecordSubjectId, ?> peers) {
    var last = chunkAfter(null, peers);
    var all = new ArrayList<Report>(List.of(last));
    while (!last.open()) {
      last = chunkAfter(last.peers().last(), peers);
      all.add(last);
    }
    return all;
  }

  static PlannedPeerRange chunkAfter(
      @Nullable RecordSubjectId after, SortedMap<RecordSubjectId, ?> peers) {
    var chunk = new TreeSet<RecordSubjectId>();
    int chars = 0;
    for (var peer : (after == null ? peers : peers.tailMap(after)).keySet()) {
      chars += peer.toString().length();
      if (chunk.size() == PlannedPeerRange.PEERS_MAX || (!chunk.isEmpty() && chars > CHARS_MAX)) {
        return new PlannedPeerRange(after, chunk, false);
      }
      if (!peer.equals(after)) {
        chunk.add(peer);
      }
    }
    return new PlannedPeerRange(after, chunk, true);
  }
}
