// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.index;

import io.selvedge.model.Bytes;
import io.selvedge.model.Digests;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.Sha256;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.RecordGcRules;
import io.selvedge.replication.trust.RevokedKeyExtractor;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The records that a node stores, as an in-memory index over bodies on disk. Merging is commutative
 * and idempotent, so the same records always produce the same set.
 *
 * <p>All versions of a record share one {@link RecordSlotKey}, in which only the highest version is
 * stored. If a writer signs different records with the same version (<em>equivocation</em>), the
 * two with the highest hashes are stored and replicated as evidence. Neither is trusted, and the
 * next higher version replaces both.
 *
 * <p>Bodies stay on the heap until {@link #evictBodies} is called. The caller must verify
 * signatures before merging. Not thread-safe.
 */
public final class IndexedRecordSet {
  /** The digest of a scope that has no records. */
  public static final Bytes EMPTY_DIGEST = Sha256.truncated(Digests.sha256());

  /** Orders the records of one scope by type, subject, writer and hash. */
  private static final Comparator<SignedRecord> BY_SLOT =
      Comparator.comparing(SignedRecord::type)
          .thenComparing(SignedRecord::subject)
          .thenComparing(SignedRecord::writer)
          .thenComparing(SignedRecord::hash);

  private final @Nullable RecordBodyReader bodies;
  private final RecordIndexesByScope indexes = new RecordIndexesByScope();
  private final RecordStorageUsageByWriter writers = new RecordStorageUsageByWriter();
  private Map<Bytes, SignedRecord> bodiesOnHeap = new HashMap<>();
  private final CorruptRecords losses = new CorruptRecords();
  private final Map<Bytes, ReplicationScope> unreadable = new HashMap<>();

  /** The last result of {@link #digests}; null until that method is first called. */
  private @Nullable PersistentSortedMap<ReplicationScope, Bytes> digests;

  private final Set<ReplicationScope> staleDigests = new TreeSet<>();
  private long revision;
  private int size;
  private long bytes;

  /** The result of merging a record into the set. */
  public enum MergeResult {
    /** The record was stored and replaced any older version. */
    ACCEPTED,
    /** The record was already stored. */
    ALREADY_KNOWN,
    /**
     * The record was stored as evidence that its writer signed conflicting records with the same
     * version.
     */
    EQUIVOCATION,
    /**
     * The record was not stored, because the set already has a newer version of it, or two
     * conflicting records of the same version with higher hashes.
     */
    SUPERSEDED
  }

  /** Creates an empty set that stores all record bodies on the heap. */
  public IndexedRecordSet() {
    this.bodies = null;
  }

  /** Creates an empty set that reads evicted record bodies from the given storage. */
  public IndexedRecordSet(RecordBodyReader bodies) {
    this.bodies = bodies;
  }

  /** Creates an in-memory set that contains the given records. */
  public IndexedRecordSet(Collection<SignedRecord> records) {
    this();
    records.forEach(this::merge);
  }

  /** Returns the result that {@link #merge} would have, without modifying the set. */
  public MergeResult previewMerge(SignedRecord record) {
    return previewMerge(entry(record.scope(), record.slotHash()), record);
  }

  private MergeResult previewMerge(@Nullable RecordIndexEntriesForKey entry, SignedRecord record) {
    if (losses.supersedes(record)) {
      return MergeResult.SUPERSEDED;
    }
    return entry == null ? MergeResult.ACCEPTED : entry.previewMerge(RecordIndexEntry.of(record));
  }

  public MergeResult merge(SignedRecord record) {
    var indexed = RecordIndexEntry.of(record);
    var entry = entry(record.scope(), record.slotHash());
    var merged = previewMerge(entry, record);
    switch (merged) {
      case ACCEPTED -> replace(entry, RecordIndexEntriesForKey.of(indexed), record);
      case EQUIVOCATION -> {
        var stored = Objects.requireNonNull(entry);
        replace(stored, stored.with(indexed), record);
      }
      case ALREADY_KNOWN, SUPERSEDED -> {}
    }
    return merged;
  }

  /**
   * Evicts record bodies from the heap. Call this only when all records can be read through {@link
   * RecordBodyReader}. Has no effect on an in-memory set.
   */
  public void evictBodies() {
    if (bodies != null && !bodiesOnHeap.isEmpty()) {
      bodiesOnHeap = new HashMap<>();
    }
  }

  /**
   * Returns an empty set for a subset of this set's records. The new set reads evicted bodies from
   * this set, so it needs memory only for its index.
   */
  public IndexedRecordSet newSubset() {
    return new IndexedRecordSet(this::readBody);
  }

  private @Nullable SignedRecord readBody(Bytes hash) {
    var record = bodiesOnHeap.get(hash);
    return record == null && bodies != null ? bodies.read(hash) : record;
  }

  /**
   * Returns all records, sorted by scope, type, subject and writer. If a writer signed conflicting
   * records with the same version, both are included.
   */
  public List<SignedRecord> records() {
    return scopes().stream().flatMap(scope -> records(scope).stream()).toList();
  }

  /** Returns the records of one scope, sorted by type, subject and writer. */
  public List<SignedRecord> records(ReplicationScope scope) {
    return read(scope, _ -> true).toList();
  }

  /**
   * Returns the records of a scope whose types are subject to garbage collection. Does not read the
   * bodies of other records.
   */
  public Stream<SignedRecord> gcCandidates(ReplicationScope scope) {
    return read(scope, indexed -> !RecordGcRules.isPermanent(new RecordType(indexed.type())));
  }

  /**
   * Returns the stored records with the given scope, type, subject and writer: none, one, or two if
   * the writer signed conflicting records with the same version.
   */
  public List<SignedRecord> records(RecordSlotKey slot) {
    return records(slot.scope(), Sha256.of(slot));
  }

  /** Returns the records of a scope whose index entries match, without reading other bodies. */
  public List<SignedRecord> matching(ReplicationScope scope, Predicate<RecordIndexEntry> filter) {
    return read(scope, filter).toList();
  }

  /** Returns the records whose index entries match, without reading other bodies. */
  public List<SignedRecord> matching(Predicate<RecordIndexEntry> filter) {
    return scopes().stream().flatMap(scope -> read(scope, filter)).toList();
  }

  /** Returns the records of one writer, without reading the bodies of other records. */
  public List<SignedRecord> recordsOf(RecordPublicKey writer) {
    if (writers.of(writer).records() == 0) {
      return List.of();
    }
    return matching(indexed -> indexed.writer().equals(writer));
  }

  /** Like {@link #recordsOf(RecordPublicKey)}, but faster if one scope has all records. */
  public List<SignedRecord> recordsOf(RecordPublicKey writer, ReplicationScope likely) {
    var found = matching(likely, indexed -> indexed.writer().equals(writer));
    return found.size() == writers.of(writer).records() ? found : recordsOf(writer);
  }

  /**
   * Returns the highest stored version from a writer, or null if there is none. Does not read
   * record bodies.
   */
  public @Nullable RecordVersion highestVersion(RecordPublicKey writer) {
    if (writers.of(writer).records() == 0) {
      return null;
    }
    return indexes.all().stream()
        .flatMap(index -> index.indexEntries().stream())
        .filter(indexed -> indexed.writer().equals(writer))
        .map(RecordIndexEntry::version)
        .max(Comparator.naturalOrder())
        .orElse(null);
  }

  /** Returns a live view of the storage usage of each writer that has records. */
  public Collection<RecordStorageUsageByWriter.Usage> usages() {
    return writers.all();
  }

  public RecordStorageUsageByWriter.Usage usage(RecordPublicKey writer) {
    return writers.of(writer);
  }

  /**
   * Returns the decoded records, sorted by scope, type, subject and writer. Omits records of
   * unknown types. Also omits conflicting records with the same version, unless they are
   * revocations.
   */
  public List<DecodedRecord> decoded() {
    return scopes().stream().flatMap(scope -> decoded(scope).stream()).toList();
  }

  /** Returns the decoded records of one scope, filtered as in {@link #decoded()}. */
  public List<DecodedRecord> decoded(ReplicationScope scope) {
    return decoded(scope, _ -> true);
  }

  /** Returns the decoded records of one scope, without those for network policies. */
  public List<DecodedRecord> decodedForView(ReplicationScope scope) {
    return decoded(scope, RecordType::isInView);
  }

  private List<DecodedRecord> decoded(ReplicationScope scope, Predicate<RecordType> types) {
    return entries(scope, null, null).stream()
        .filter(entry -> types.test(new RecordType(entry.highest().type())))
        .filter(entry -> !entry.isEquivocation() || isRevocation(entry))
        .flatMap(entry -> entry.entries().stream())
        .flatMap(indexed -> body(scope, indexed).stream())
        .sorted(BY_SLOT)
        .flatMap(record -> RevokedKeyExtractor.decode(record).stream())
        .toList();
  }

  /**
   * Returns whether the index entry describes a revocation. Unlike other records, two conflicting
   * revocations with the same version both take effect.
   */
  private static boolean isRevocation(RecordIndexEntriesForKey entry) {
    return entry.highest().type() == RecordType.REVOCATION.number();
  }

  /**
   * Returns the keys of the records for which a writer signed two different contents with the same
   * version.
   */
  public SortedSet<RecordSlotKey> equivocations() {
    var slots = new TreeSet<RecordSlotKey>();
    for (var index : indexes.all()) {
      index.entries(null, null).stream()
          .filter(RecordIndexEntriesForKey::isEquivocation)
          .flatMap(entry -> body(index.scope(), entry.highest()).stream())
          .forEach(record -> slots.add(record.slot()));
    }
    return slots;
  }

  /** Returns the scopes that contain at least one record. */
  public SortedSet<ReplicationScope> scopes() {
    return indexes.scopes();
  }

  /** Returns the digest of all records in a scope. Equal digests imply equal records. */
  public Bytes digest(ReplicationScope scope) {
    var index = indexes.get(scope);
    return index == null ? EMPTY_DIGEST : index.digest();
  }

  /**
   * Returns the digest of every scope that has records. The cost depends on the number of scopes
   * that changed since the previous call.
   */
  public PersistentSortedMap<ReplicationScope, Bytes> digests() {
    var changes = new HashMap<ReplicationScope, @Nullable Bytes>();
    for (var scope : digests == null ? scopes() : staleDigests) {
      changes.put(scope, indexes.get(scope) == null ? null : digest(scope));
    }
    staleDigests.clear();
    var known = digests == null ? PersistentSortedMap.<ReplicationScope, Bytes>empty() : digests;
    digests = known.withAll(changes);
    return digests;
  }

  /** Returns the number of stored records. */
  public int size() {
    return size;
  }

  /** Returns the total size of the stored records in bytes. */
  public long bytes() {
    return bytes;
  }

  /** Returns a counter that increases whenever the stored records change. */
  public long revision() {
    return revision;
  }

  /** Returns a counter that increases whenever a scope gets its first record or loses its last. */
  public long scopesRevision() {
    return indexes.revision();
  }

  /**
   * Removes exactly this version of the record, never another version. Returns true if it was
   * stored.
   */
  public boolean remove(SignedRecord record) {
    var entry = entry(record.scope(), record.slotHash());
    if (entry == null || entry.entries().stream().noneMatch(indexed -> indexed.matches(record))) {
      return false;
    }
    replace(entry, entry.without(RecordIndexEntry.of(record)), record);
    return true;
  }

  /**
   * Removes the records that were found unreadable since the last call, so that gossip fetches them
   * again. Their versions remain available from {@link #losses}.
   *
   * @return the scopes of the removed records
   */
  public Set<ReplicationScope> dropUnreadable() {
    if (unreadable.isEmpty()) {
      return Set.of();
    }
    var lost = Map.copyOf(unreadable);
    unreadable.clear();
    var scopes = new TreeSet<ReplicationScope>();
    lost.forEach((slotHash, scope) -> {
      var index = indexes.get(scope);
      var entry = index == null ? null : index.entry(slotHash);
      if (index != null && entry != null) {
        entry.entries().forEach(indexed -> removeEntry(index, indexed));
        scopes.add(scope);
        removeIfEmpty(index);
        markChanged(scope);
      }
    });
    return scopes;
  }

  /**
   * Returns the versions of the corrupt records in a scope that have not been repaired yet, by slot
   * hash.
   */
  public Map<Bytes, RecordVersion> losses(ReplicationScope scope) {
    return losses.of(scope);
  }

  /** Stops tracking corrupt records in the matching scopes. */
  public void forgetLosses(Predicate<ReplicationScope> scopes) {
    losses.forget(scopes);
  }

  /** Two record sets are equal if they contain the same records. */
  @Override
  public boolean equals(Object other) {
    return other instanceof IndexedRecordSet that && indexes.equals(that.indexes);
  }

  @Override
  public int hashCode() {
    return indexes.hashCode();
  }

  @Override
  public String toString() {
    return records().toString();
  }

  /** Returns the indexes of the scopes whose hashes are in the range, ordered by hash. */
  public List<PerScopeRecordIndex> indexes(HashBuckets.Range range) {
    return indexes.within(range);
  }

  /** Returns the index of the scope with this hash, or null if the scope has no records. */
  public @Nullable PerScopeRecordIndex index(long hash) {
    return indexes.get(hash);
  }

  public @Nullable PerScopeRecordIndex index(ReplicationScope scope) {
    return indexes.get(scope);
  }

  /**
   * Returns the index entries of a scope whose record identifiers (slot hashes) are greater than
   * {@code after} and at most {@code upTo}. A null bound is unbounded.
   */
  public List<RecordIndexEntriesForKey> entries(
      ReplicationScope scope, @Nullable Bytes after, @Nullable Bytes upTo) {
    var index = indexes.get(scope);
    return index == null ? List.of() : index.entries(after, upTo);
  }

  public @Nullable RecordIndexEntriesForKey entry(ReplicationScope scope, Bytes slotHash) {
    var index = indexes.get(scope);
    return index == null ? null : index.entry(slotHash);
  }

  public List<SignedRecord> records(ReplicationScope scope, Bytes slotHash) {
    var entry = entry(scope, slotHash);
    return entry == null
        ? List.of()
        : entry.entries().stream().flatMap(indexed -> body(scope, indexed).stream()).toList();
  }

  private Stream<SignedRecord> read(ReplicationScope scope, Predicate<RecordIndexEntry> filter) {
    var index = indexes.get(scope);
    return index == null
        ? Stream.of()
        : index.indexEntries().stream()
            .filter(filter)
            .flatMap(indexed -> body(scope, indexed).stream())
            .sorted(BY_SLOT);
  }

  private List<SignedRecord> body(ReplicationScope scope, RecordIndexEntry indexed) {
    var record = readBody(indexed.hash());
    if (record == null) {
      losses.add(scope, indexed);
      unreadable.put(indexed.slotHash(), scope);
      return List.of();
    }
    return List.of(record);
  }

  private void replace(
      @Nullable RecordIndexEntriesForKey before,
      @Nullable RecordIndexEntriesForKey after,
      SignedRecord record) {
    List<RecordIndexEntry> oldEntries = before == null ? List.of() : before.entries();
    List<RecordIndexEntry> newEntries = after == null ? List.of() : after.entries();
    var index = indexes.getOrCreate(record.scope());
    oldEntries.stream()
        .filter(indexed -> !newEntries.contains(indexed))
        .forEach(indexed -> removeEntry(index, indexed));
    for (var indexed : newEntries) {
      if (!oldEntries.contains(indexed)) {
        index.add(indexed.withSharedKey(writers.add(index.scope(), indexed)));
        bodiesOnHeap.put(indexed.hash(), record);
        size++;
        bytes += indexed.size();
      }
    }
    losses.markRepaired(record.scope(), record.slotHash());
    unreadable.remove(record.slotHash());
    removeIfEmpty(index);
    markChanged(record.scope());
  }

  private void markChanged(ReplicationScope scope) {
    revision++;
    if (digests != null) {
      staleDigests.add(scope);
    }
  }

  private void removeIfEmpty(PerScopeRecordIndex index) {
    if (index.size() == 0) {
      indexes.remove(index);
    }
  }

  private void removeEntry(PerScopeRecordIndex index, RecordIndexEntry indexed) {
    index.remove(indexed);
    bodiesOnHeap.remove(indexed.hash());
    writers.remove(index.scope(), indexed);
    size--;
    bytes -= indexed.size();
  }
}
