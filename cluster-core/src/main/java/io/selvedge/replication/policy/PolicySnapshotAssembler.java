// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.policy;

import io.selvedge.model.Bytes;
import io.selvedge.model.PolicySnapshotBucket;
import io.selvedge.model.PolicySnapshotIndex;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordType;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.PolicyRecordCodec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Assembles the snapshot of the cluster or of one namespace from the records of the
 * highest-priority authority that has an index. The last complete snapshot stays in effect until
 * another one is complete, even if its writer is revoked. Only changed buckets are decoded.
 */
final class PolicySnapshotAssembler {
  /** The number of recent indexes that are tried, because the buckets may lag behind them. */
  private static final int MAX_TARGETS = 8;

  private final Consumer<String> problems;
  private final Map<RecordSlotKey, Index> storedIndexes = HashMap.newHashMap(1);
  private final Map<RecordSlotKey, Part> storedParts = HashMap.newHashMap(1);

  /** The incomplete snapshots of the preferred writer, newest first. */
  private final List<Index> targets = new ArrayList<>();

  private @Nullable Index current;
  private Map<Integer, Bucket> buckets = Map.of();
  private boolean updating;

  /** An index record. The payload is null if the record is malformed or in conflict. */
  private record Index(SignedRecord record, @Nullable PolicySnapshotIndex payload) {}

  private record Part(RecordSlotKey slot, int bucket, int number, Bytes digest, Bytes hash) {}

  /** A decoded bucket, which is the same instance until its records change. */
  record Bucket(List<Bytes> hashes, PolicySnapshotBucket.Content content) {}

  PolicySnapshotAssembler(Consumer<String> problems) {
    this.problems = problems;
  }

  @Nullable PolicySnapshotIndex index() {
    return current == null ? null : current.payload();
  }

  Collection<Bucket> buckets() {
    return buckets.values();
  }

  boolean isUpdating() {
    return updating;
  }

  /** Returns the hashes of the records of the current snapshot. */
  Set<Bytes> hashes() {
    var hashes = new HashSet<Bytes>();
    buckets.values().forEach(each -> hashes.addAll(each.hashes()));
    Optional.ofNullable(current).ifPresent(each -> hashes.add(each.record().hash()));
    return hashes;
  }

  /** Forgets which records are stored, but not the current snapshot. */
  void forgetStored() {
    storedIndexes.clear();
    storedParts.clear();
    targets.clear();
  }

  /** Notes the records that a slot has now. */
  void update(RecordSlotKey slot, List<SignedRecord> records) {
    storedIndexes.remove(slot);
    storedParts.remove(slot);
    var payload = TrustedPolicyReader.payload(records);
    if (payload instanceof PolicySnapshotBucket part && part.data().size() > 0) {
      var hash = records.getFirst().hash();
      storedParts.put(slot, new Part(slot, part.bucket(), part.part(), part.digest(), hash));
    } else if (payload instanceof PolicySnapshotIndex index) {
      storedIndexes.put(slot, new Index(records.getFirst(), index));
    } else if (!records.isEmpty() && slot.type().equals(RecordType.POLICY_INDEX)) {
      problems.accept("failed to decode " + records.getFirst());
      storedIndexes.put(slot, new Index(records.getFirst(), null));
    }
  }

  /** Adopts the newest complete snapshot, and returns its records that were not in use before. */
  List<SignedRecord> assemble(IndexedRecordSet stored, List<RecordPublicKey> authorities) {
    var indexes =
        authorities.stream()
            .flatMap(key ->
                storedIndexes.values().stream().filter(each -> each.record().writer().equals(key)))
            .toList();
    var latest = indexes.isEmpty() ? null : indexes.getFirst();
    updating = latest != null && isNew(latest);
    if (latest == null || !updating) {
      targets.clear();
      return List.of();
    }
    targets.removeIf(
        each -> each.equals(latest) || !each.record().writer().equals(latest.record().writer()));
    targets.addFirst(latest);
    targets.subList(Math.min(targets.size(), MAX_TARGETS), targets.size()).clear();
    var added = new ArrayList<SignedRecord>();
    for (int i = 0; i < targets.size(); i++) {
      if (tryAdopt(stored, targets.get(i), added)) {
        targets.subList(i, targets.size()).clear();
        updating = i > 0;
      }
    }
    for (int i = 1; i < indexes.size() && current == null; i++) {
      tryAdopt(stored, indexes.get(i), added);
    }
    return added;
  }

  /** Returns false for an older index, such as the one from the enrollment after a data loss. */
  private boolean isNew(Index index) {
    var inUse = index();
    return current == null
        || inUse == null
        || index.payload() == null
        || !current.record().writer().equals(index.record().writer())
        || index.record().version().compareTo(current.record().version()) > 0
        || index.payload().publishedAt() > inUse.publishedAt();
  }

  private boolean tryAdopt(IndexedRecordSet stored, Index index, List<SignedRecord> added) {
    var writer = index.record().writer();
    var parts =
        storedParts.values().stream().filter(each -> each.slot().writer().equals(writer)).toList();
    if (index.payload() == null
        || !PolicySnapshotIndex.digestOf(parts.stream().map(Part::digest))
            .equals(index.payload().digest())) {
      return false;
    }
    var next = new TreeMap<Integer, Bucket>();
    var records = new ArrayList<SignedRecord>();
    var byBucket =
        parts.stream()
            .sorted(Comparator.comparingInt(Part::number))
            .collect(Collectors.groupingBy(Part::bucket));
    for (var each : byBucket.entrySet()) {
      var hashes = each.getValue().stream().map(Part::hash).toList();
      var bucket = buckets.get(each.getKey());
      if (bucket == null || !bucket.hashes().equals(hashes)) {
        var own =
            each.getValue().stream().flatMap(part -> stored.records(part.slot()).stream()).toList();
        var content = own.size() == hashes.size() ? decode(own) : null;
        if (content == null) {
          return false;
        }
        bucket = new Bucket(hashes, content);
        records.addAll(own);
      }
      next.put(each.getKey(), bucket);
    }
    buckets = next;
    current = index;
    added.addAll(records);
    added.add(index.record());
    return true;
  }

  private PolicySnapshotBucket.@Nullable Content decode(List<SignedRecord> parts) {
    var data =
        parts.stream()
            .map(each ->
                ((PolicySnapshotBucket) Objects.requireNonNull(each.decodePayload())).data());
    try {
      return PolicyRecordCodec.decode(Bytes.concat(data.toList()).toArray());
    } catch (MalformedRecordException malformed) {
      problems.accept(
          "failed to decode %s: %s".formatted(parts.getFirst(), malformed.getMessage()));
      return null;
    }
  }
}
