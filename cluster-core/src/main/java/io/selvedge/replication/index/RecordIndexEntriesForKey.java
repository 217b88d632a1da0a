// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.index;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordVersion;
import io.selvedge.replication.index.IndexedRecordSet.MergeResult;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The index entries stored under one record key (slot). There is normally one entry, or two if the
 * writer signed conflicting records with the same version, higher hash first. Retaining the two
 * highest hashes makes the result independent of the order of arrival.
 */
public record RecordIndexEntriesForKey(List<RecordIndexEntry> entries) {
  public RecordIndexEntriesForKey {
    entries = List.copyOf(entries);
  }

  public static RecordIndexEntriesForKey of(RecordIndexEntry entry) {
    return new RecordIndexEntriesForKey(List.of(entry));
  }

  public RecordIndexEntry highest() {
    return entries.getFirst();
  }

  public Bytes slotHash() {
    return highest().slotHash();
  }

  public RecordVersion version() {
    return highest().version();
  }

  public boolean isEquivocation() {
    return entries.size() > 1;
  }

  /** Returns the total size of the slot's records in bytes. */
  public int bytes() {
    return entries.stream().mapToInt(RecordIndexEntry::size).sum();
  }

  /**
   * Returns the result that merging another version of this record would have, without changing
   * anything.
   */
  MergeResult previewMerge(RecordIndexEntry entry) {
    int newer = entry.compareVersion(highest());
    if (newer != 0) {
      return newer > 0 ? MergeResult.ACCEPTED : MergeResult.SUPERSEDED;
    }
    if (entries.stream().anyMatch(stored -> stored.hash().equals(entry.hash()))) {
      return MergeResult.ALREADY_KNOWN;
    }
    boolean superseded = isEquivocation() && entry.hash().compareTo(entries.getLast().hash()) < 0;
    return superseded ? MergeResult.SUPERSEDED : MergeResult.EQUIVOCATION;
  }

  /**
   * Adds a conflicting record with the same version and retains the two entries with the highest
   * hashes.
   */
  RecordIndexEntriesForKey with(RecordIndexEntry entry) {
    return new RecordIndexEntriesForKey(
        Stream.concat(entries.stream(), Stream.of(entry)).sorted().limit(2).toList());
  }

  @Nullable RecordIndexEntriesForKey without(RecordIndexEntry entry) {
    var rest = entries.stream().filter(stored -> !stored.hash().equals(entry.hash())).toList();
    return rest.isEmpty() ? null : new RecordIndexEntriesForKey(rest);
  }
}
