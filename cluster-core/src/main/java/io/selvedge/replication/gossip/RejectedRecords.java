// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.replication.record.SignedRecord;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Remembers recently rejected records, so that they are not pulled again on every tick. Rejections
 * are tracked per neighbour, because another neighbour may have an intact copy of a record whose
 * signature was invalid.
 */
final class RejectedRecords {
  private final int max;
  private final LinkedHashMap<Key, Rejection> rejected =
      new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Key, Rejection> eldest) {
          return size() > max;
        }
      };

  RejectedRecords(int max) {
    this.max = max;
  }

  private record Key(RecordSubjectId from, Bytes slotHash) {}

  private record Rejection(RecordVersion version, GossipRejectionReason reason) {}

  void add(RecordSubjectId from, SignedRecord record, GossipRejectionReason reason) {
    rejected.put(new Key(from, record.slotHash()), new Rejection(record.version(), reason));
  }

  /**
   * Returns whether this version of the record, or a higher version, was already received from the
   * given neighbour and rejected.
   */
  boolean contains(RecordSubjectId from, Bytes slotHash, RecordVersion version) {
    var known = rejected.get(new Key(from, slotHash));
    return known != null && version.compareTo(known.version()) <= 0;
  }

  /**
   * Forgets the records that were rejected for lack of space or as garbage, because either
   * condition may have changed.
   */
  void clearRetryable() {
    rejected
        .values()
        .removeIf(each ->
            each.reason() == GossipRejectionReason.FULL
                || each.reason() == GossipRejectionReason.DELETED);
  }
}
