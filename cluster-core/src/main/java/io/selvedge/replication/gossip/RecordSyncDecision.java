// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.RecordVersion;
import io.selvedge.replication.index.RecordIndexEntriesForKey;
import io.selvedge.wire.GossipMessage.ListedRecord;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The result of comparing the local version of one record with the version that a neighbour listed:
 * whether the neighbour needs this node's copy, and whether this node needs the neighbour's copy.
 */
record RecordSyncDecision(boolean missingRemotely, boolean missingLocally) {
  static RecordSyncDecision between(
      RecordIndexEntriesForKey local, @Nullable List<ListedRecord> remote) {
    if (remote == null) {
      return new RecordSyncDecision(true, false);
    }
    var highest = highest(remote);
    int ahead = local.version().compareTo(highest);
    if (ahead != 0) {
      return new RecordSyncDecision(ahead > 0, ahead < 0);
    }
    var localHashes =
        local.entries().stream().map(GossipMessageSplitter::shortHash).collect(Collectors.toSet());
    var remoteHashes =
        remote.stream()
            .filter(listed -> listed.version().equals(highest))
            .map(ListedRecord::hash)
            .collect(Collectors.toSet());
    return new RecordSyncDecision(
        !remoteHashes.containsAll(localHashes), !localHashes.containsAll(remoteHashes));
  }

  static RecordVersion highest(List<ListedRecord> listed) {
    return listed.stream().map(ListedRecord::version).max(Comparator.naturalOrder()).orElseThrow();
  }
}
