// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.index;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.SignedRecord;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Tracks the records that were corrupt on disk, with their last known versions. Until such a record
 * has been fetched again, older versions of it are rejected, so that corruption cannot roll a
 * record back.
 */
final class CorruptRecords {
  private final Map<ReplicationScope, TreeMap<Bytes, RecordVersion>> versions = new HashMap<>();

  void add(ReplicationScope scope, RecordIndexEntry lost) {
    versions.computeIfAbsent(scope, _ -> new TreeMap<>()).put(lost.slotHash(), lost.version());
  }

  /**
   * Returns a read-only view of the last known versions of a scope's corrupt records, by record
   * identifier (slot hash).
   */
  Map<Bytes, RecordVersion> of(ReplicationScope scope) {
    return Collections.unmodifiableMap(versions.getOrDefault(scope, new TreeMap<>()));
  }

  /**
   * Returns whether a newer version of this record was stored before and was lost to corruption.
   */
  boolean supersedes(SignedRecord record) {
    var lost = of(record.scope()).get(record.slotHash());
    return lost != null && record.version().compareTo(lost) < 0;
  }

  void markRepaired(ReplicationScope scope, Bytes slotHash) {
    var lost = versions.get(scope);
    if (lost != null && lost.remove(slotHash) != null && lost.isEmpty()) {
      versions.remove(scope);
    }
  }

  void forget(Predicate<ReplicationScope> scopes) {
    versions.keySet().removeIf(scopes);
  }
}
