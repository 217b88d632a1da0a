// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordVersion;
import io.selvedge.replication.index.IndexedRecordSet.MergeResult;
import io.selvedge.replication.record.SignedRecord;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory index of the stored records and their locations on disk. It applies the same merge
 * rules as a {@link io.selvedge.replication.index.IndexedRecordSet}, but does not contain the
 * record bodies.
 */
final class RecordIndex {
  private final LinkedHashMap<Bytes, Entry> byHash = new LinkedHashMap<>();
  private final HashMap<Bytes, List<Entry>> bySlot = new HashMap<>();
  private long bytes;

  /**
   * The index entry of a stored record: its hash, slot, version and location on disk. The slot is
   * the key that all versions of the same record share.
   */
  record Entry(Bytes hash, Bytes slot, RecordVersion version, RecordFileLocation location) {}

  /**
   * Returns whether a record would be accepted, is already stored, is superseded, or conflicts with
   * a stored record of the same version. Does not modify the index. See {@link
   * io.selvedge.replication.index.IndexedRecordSet#previewMerge}.
   */
  MergeResult previewMerge(SignedRecord record) {
    var existing = bySlot.getOrDefault(record.slotHash(), List.of());
    if (existing.isEmpty()) {
      return MergeResult.ACCEPTED;
    }
    int newer = record.version().compareTo(existing.getFirst().version());
    if (newer != 0) {
      return newer > 0 ? MergeResult.ACCEPTED : MergeResult.SUPERSEDED;
    }
    if (byHash.containsKey(record.hash())) {
      return MergeResult.ALREADY_KNOWN;
    }
    boolean superseded =
        existing.size() > 1 && record.hash().compareTo(existing.getLast().hash()) < 0;
    return superseded ? MergeResult.SUPERSEDED : MergeResult.EQUIVOCATION;
  }

  /**
   * Adds a record unless it is already known or superseded, and removes the entries that it
   * supersedes.
   */
  void merge(SignedRecord record, RecordFileLocation location) {
    var entry = new Entry(record.hash(), record.slotHash(), record.version(), location);
    var existing = bySlot.getOrDefault(entry.slot(), List.of());
    switch (previewMerge(record)) {
      case ACCEPTED -> put(entry.slot(), existing, List.of(entry));
      case EQUIVOCATION -> put(entry.slot(), existing, twoHighest(existing, entry));
      case ALREADY_KNOWN, SUPERSEDED -> {}
    }
  }

  void remove(Bytes hash) {
    var entry = byHash.get(hash);
    if (entry != null) {
      var existing = bySlot.getOrDefault(entry.slot(), List.of());
      put(
          entry.slot(),
          existing,
          existing.stream().filter(other -> !other.hash().equals(hash)).toList());
    }
  }

  @Nullable RecordFileLocation location(Bytes hash) {
    var entry = byHash.get(hash);
    return entry == null ? null : entry.location();
  }

  /** Returns all index entries in the order in which they were added. */
  Collection<Entry> entries() {
    return Collections.unmodifiableCollection(byHash.values());
  }

  /** Returns the total size of the frames of all indexed records, in bytes. */
  long bytes() {
    return bytes;
  }

  /**
   * Updates the locations of all records after a compaction, and removes the records that have no
   * new location.
   */
  void relocate(Map<Bytes, RecordFileLocation> locations) {
    var moved = List.copyOf(byHash.values());
    byHash.clear();
    bySlot.clear();
    bytes = 0;
    for (var entry : moved) {
      var location = locations.get(entry.hash());
      if (location != null) {
        var here = new Entry(entry.hash(), entry.slot(), entry.version(), location);
        var existing = bySlot.getOrDefault(entry.slot(), List.of());
        put(entry.slot(), existing, twoHighest(existing, here));
      }
    }
  }

  private void put(Bytes slot, List<Entry> before, List<Entry> after) {
    for (var entry : before) {
      byHash.remove(entry.hash());
      bytes -= entry.location().size();
    }
    for (var entry : after) {
      byHash.put(entry.hash(), entry);
      bytes += entry.location().size();
    }
    if (after.isEmpty()) {
      bySlot.remove(slot);
    } else {
      bySlot.put(slot, after);
    }
  }

  private static List<Entry> twoHighest(List<Entry> existing, Entry entry) {
    return Stream.concat(existing.stream(), Stream.of(entry))
        .sorted(Comparator.comparing(Entry::hash).reversed())
        .limit(2)
        .toList();
  }
}
