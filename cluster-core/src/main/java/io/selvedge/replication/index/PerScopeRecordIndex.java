// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.index;

import io.selvedge.model.Bytes;
import io.selvedge.model.Digests;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.Sha256;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The sorted index entries of the records in one scope, with a cached digest. */
public final class PerScopeRecordIndex {
  public static final Comparator<PerScopeRecordIndex> BY_HASH =
      (a, b) -> Long.compareUnsigned(a.hash(), b.hash());

  /** The approximate number of entries that are passed to the hash function at once. */
  private static final int BATCH_SIZE = 64;

  /** An upper limit for the bytes of one entry: two SHA-256 hashes and a version. */
  private static final int MAX_DIGEST_INPUT_SIZE = 80;

  private final ReplicationScope scope;
  private final long hash;
  private RecordIndexEntry[] indexEntries;
  private int size;
  private @Nullable Bytes digest;

  PerScopeRecordIndex(ReplicationScope scope) {
    this.scope = scope;
    this.hash = ReplicationScopeHashSet.hash(scope);
    this.indexEntries = new RecordIndexEntry[1];
  }

  public ReplicationScope scope() {
    return scope;
  }

  /** Returns the {@link ReplicationScopeHashSet#hash} of the scope. */
  public long hash() {
    return hash;
  }

  public @Nullable RecordIndexEntriesForKey entry(Bytes slotHash) {
    int first = search(slotHash, false);
    return first < size && indexEntries[first].slotHash().equals(slotHash) ? entryAt(first) : null;
  }

  /**
   * Returns the index entries whose record identifiers (slot hashes) are greater than {@code after}
   * and at most {@code upTo}. A null bound is unbounded.
   */
  public List<RecordIndexEntriesForKey> entries(@Nullable Bytes after, @Nullable Bytes upTo) {
    var entries = new ArrayList<RecordIndexEntriesForKey>();
    int end = upTo == null ? size : search(upTo, true);
    int next = after == null ? 0 : search(after, true);
    while (next < end) {
      var entry = entryAt(next);
      entries.add(entry);
      next += entry.entries().size();
    }
    return entries;
  }

  List<RecordIndexEntry> indexEntries() {
    return Arrays.asList(indexEntries).subList(0, size);
  }

  public int size() {
    return size;
  }

  void add(RecordIndexEntry entry) {
    int at = -Arrays.binarySearch(indexEntries, 0, size, entry) - 1;
    if (size == indexEntries.length) {
      indexEntries = Arrays.copyOf(indexEntries, size + Math.max(1, size / 2));
    }
    System.arraycopy(indexEntries, at, indexEntries, at + 1, size - at);
    indexEntries[at] = entry;
    size++;
    digest = null;
  }

  void remove(RecordIndexEntry entry) {
    int at = Arrays.binarySearch(indexEntries, 0, size, entry);
    size--;
    System.arraycopy(indexEntries, at + 1, indexEntries, at, size - at);
    indexEntries =
        Arrays.copyOf(indexEntries, size + Math.min(size / 2, indexEntries.length - size - 1));
    digest = null;
  }

  /**
   * Returns a digest over the identifier, version and content hash of every record in the scope.
   */
  public Bytes digest() {
    if (digest == null) {
      digest = computeDigest();
    }
    return digest;
  }

  /** Hashes the entries in batches, because a scope of exports has thousands of them. */
  private Bytes computeDigest() {
    var sum = Digests.sha256();
    var buffer = ByteBuffer.allocate(Math.min(size, BATCH_SIZE) * MAX_DIGEST_INPUT_SIZE);
    for (int at = 0; at < size; at++) {
      if (buffer.remaining() < MAX_DIGEST_INPUT_SIZE) {
        sum.update(buffer.flip());
        buffer.clear();
      }
      indexEntries[at].writeDigestInput(buffer);
    }
    sum.update(buffer.flip());
    return Sha256.truncated(sum);
  }

  /**
   * Groups the records into buckets by the leading {@code bits} of their identifiers, and returns
   * the digest of each bucket. The digest is 0 for buckets outside the range.
   */
  public long[] buckets(int bits, HashBuckets.Range range) {
    var after = range.slotAfter();
    var upTo = range.slotUpTo();
    int from = after == null ? 0 : search(after, true);
    int to = upTo == null ? size : Math.max(from, search(upTo, true));
    return HashBuckets.digests(
        bits,
        indexEntries().subList(from, to),
        entry -> entry.slotHash().longAt(0),
        entry -> entry.digestInput());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof PerScopeRecordIndex that
        && size == that.size
        && digest().equals(that.digest());
  }

  @Override
  public int hashCode() {
    return digest().hashCode();
  }

  private RecordIndexEntriesForKey entryAt(int first) {
    boolean pair =
        first + 1 < size
            && indexEntries[first + 1].slotHash().equals(indexEntries[first].slotHash());
    return new RecordIndexEntriesForKey(
        Arrays.asList(indexEntries).subList(first, first + (pair ? 2 : 1)));
  }

  /**
   * Returns the position of the first entry whose slot hash is at least {@code slotHash}, or
   * strictly greater if {@code exclusive} is set.
   */
  private int search(Bytes slotHash, boolean exclusive) {
    int low = 0;
    int high = size;
    while (low < high) {
      int middle = (low + high) >>> 1;
      int order = indexEntries[middle].slotHash().compareTo(slotHash);
      if (order < 0 || (exclusive && order == 0)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
