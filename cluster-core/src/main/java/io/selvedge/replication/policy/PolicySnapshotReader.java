// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.policy;

import io.selvedge.model.Bytes;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PolicySnapshotBucket;
import io.selvedge.model.PolicySnapshotIndex;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.policy.TrustedPolicies.Snapshot;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.PolicyRecordCodec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Assembles the policy snapshot of the highest-priority authority that has an index. The last
 * complete snapshot stays in effect until another one is complete, even if its writer is revoked.
 * Only the buckets whose digests changed are read.
 */
final class PolicySnapshotReader {
  /**
   * The number of incomplete snapshots that are assembled at once. If only the latest were, a node
   * whose buckets lag the index would make no progress during continuous changes.
   */
  private static final int MAX_TARGETS = 8;

  private final String cluster;
  private final Consumer<String> problems;

  private @Nullable Index current;
  private @Nullable Snapshot snapshot;
  private PersistentSortedMap<String, NetworkPolicy> policies = PersistentSortedMap.empty();
  private PersistentSortedMap<String, SortedMap<String, String>> namespaces =
      PersistentSortedMap.empty();
  private PersistentSortedMap<String, PodIdentity> pods = PersistentSortedMap.empty();

  /** The hashes of the records of the current snapshot, by bucket and part. */
  private final Map<Integer, List<Bytes>> hashes = new HashMap<>();

  /** The incomplete snapshots of the preferred writer, newest first. */
  private final List<Index> targets = new ArrayList<>();

  /** The buckets that were read for those snapshots. */
  private final Map<BucketId, Bucket> pending = new HashMap<>();

  private boolean updating;
  private boolean indexChanged = true;
  private final Set<ReplicationScope> changedScopes = new HashSet<>();
  private final List<SignedRecord> added = new ArrayList<>();
  private final Set<Bytes> removed = new LinkedHashSet<>();

  private record Index(SignedRecord record, PolicySnapshotIndex payload) {
    RecordPublicKey writer() {
      return record.writer();
    }
  }

  private record BucketId(RecordPublicKey writer, int number, PolicySnapshotIndex.Entry entry) {
    boolean isIn(Index index) {
      return index.writer().equals(writer) && entry.equals(index.payload().buckets().get(number));
    }
  }

  private record Bucket(List<SignedRecord> records, PolicySnapshotBucket.Content content) {}

  PolicySnapshotReader(String cluster, Consumer<String> problems) {
    this.cluster = cluster;
    this.problems = problems;
  }

  @Nullable Snapshot snapshot() {
    return snapshot;
  }

  boolean isUpdating() {
    return updating;
  }

  void markIndexChanged() {
    indexChanged = true;
  }

  void markBucketChanged(ReplicationScope scope) {
    changedScopes.add(scope);
  }

  /** Adopts the snapshot that an earlier run saved, if an authority of this fabric signed it. */
  void restore(List<SignedRecord> saved, TrustedFabricView view) {
    var records = new IndexedRecordSet(saved);
    var writers = saved.stream().map(each -> each.writer()).distinct();
    adoptFirstComplete(records, writers.filter(view::isAuthority).toList());
    saved.forEach(each -> removed.add(each.hash()));
    added.forEach(each -> removed.remove(each.hash()));
    added.clear();
  }

  void read(IndexedRecordSet stored, List<RecordPublicKey> authorities) {
    if (indexChanged) {
      selectTarget(stored, authorities);
      changedScopes.addAll(ReplicationScope.OfService.SHARDS);
      indexChanged = false;
    }
    if (changedScopes.isEmpty()) {
      return;
    }
    for (int i = 0; i < targets.size(); i++) {
      if (tryAdopt(stored, targets.get(i), changedScopes::contains)) {
        targets.subList(i, targets.size()).clear();
        updating = !targets.isEmpty();
        // A newer target may need a stored bucket that differs from the adopted bucket.
        indexChanged = updating;
      }
    }
    if (current == null && updating) {
      adoptFirstComplete(stored, authorities.stream().filter(key -> !isPreferred(key)).toList());
    }
    changedScopes.clear();
    pending.keySet().removeIf(id -> targets.stream().noneMatch(id::isIn));
  }

  private boolean isPreferred(RecordPublicKey writer) {
    return !targets.isEmpty() && targets.getFirst().writer().equals(writer);
  }

  /** Returns the difference between the saved records and those of the current snapshot. */
  TrustedPolicyReader.@Nullable SnapshotChange drainUnsaved() {
    if (added.isEmpty() && removed.isEmpty()) {
      return null;
    }
    var change = new TrustedPolicyReader.SnapshotChange(List.copyOf(added), List.copyOf(removed));
    added.clear();
    removed.clear();
    return change;
  }

  private void selectTarget(IndexedRecordSet stored, List<RecordPublicKey> authorities) {
    var writer =
        authorities.stream()
            .filter(key -> !stored.records(indexSlot(key)).isEmpty())
            .findFirst()
            .orElse(null);
    var index = writer == null ? null : index(stored, writer);
    if (index == null || !isNew(index)) {
      targets.clear();
      updating = writer != null && index == null;
      return;
    }
    targets.removeIf(each -> !each.writer().equals(writer) || each.record().equals(index.record()));
    targets.addFirst(index);
    if (targets.size() > MAX_TARGETS) {
      targets.removeLast();
    }
    updating = true;
  }

  /** Returns false for an older index, such as the one from the enrollment after a data loss. */
  private boolean isNew(Index index) {
    return current == null
        || !current.writer().equals(index.writer())
        || index.record().version().compareTo(current.record().version()) > 0
        || index.payload().publishedAt() > current.payload().publishedAt();
  }

  private RecordSlotKey indexSlot(RecordPublicKey writer) {
    return new RecordSlotKey(
        PolicySnapshotIndex.SCOPE,
        RecordType.POLICY_INDEX,
        PolicySnapshotIndex.subject(cluster),
        writer);
  }

  private @Nullable Index index(IndexedRecordSet stored, RecordPublicKey writer) {
    var records = stored.records(indexSlot(writer));
    if (TrustedPolicyReader.payload(records) instanceof PolicySnapshotIndex index) {
      return new Index(records.getFirst(), index);
    }
    if (!records.isEmpty()) {
      problems.accept("failed to decode " + records.getFirst());
    }
    return null;
  }

  private void adoptFirstComplete(IndexedRecordSet stored, List<RecordPublicKey> writers) {
    for (var writer : writers) {
      var index = index(stored, writer);
      if (index != null && tryAdopt(stored, index, _ -> true)) {
        return;
      }
    }
  }

  private boolean tryAdopt(
      IndexedRecordSet stored, Index index, Predicate<ReplicationScope> changed) {
    var inUse =
        current != null && current.writer().equals(index.writer())
            ? current.payload().buckets()
            : Map.<Integer, PolicySnapshotIndex.Entry>of();
    var replacements = new HashMap<Integer, Bucket>();
    boolean complete = true;
    for (var each : index.payload().buckets().entrySet()) {
      int number = each.getKey();
      var entry = each.getValue();
      if (entry.equals(inUse.get(number))) {
        continue;
      }
      var id = new BucketId(index.writer(), number, entry);
      var bucket = pending.get(id);
      if (bucket == null && changed.test(PolicySnapshotBucket.scope(number))) {
        bucket = bucket(stored, index.writer(), number, entry);
      }
      if (bucket == null) {
        complete = false;
      } else {
        pending.put(id, bucket);
        replacements.put(number, bucket);
      }
    }
    if (complete) {
      adopt(index, replacements);
    }
    return complete;
  }

  private void adopt(Index index, Map<Integer, Bucket> replacements) {
    var payload = index.payload();
    for (int number : hashes.keySet()) {
      if (!payload.buckets().containsKey(number)) {
        replacements.put(number, new Bucket(List.of(), PolicySnapshotBucket.Content.EMPTY));
      }
    }
    policies = replace(policies, replacements, PolicySnapshotBucket.Content::policies);
    namespaces = replace(namespaces, replacements, PolicySnapshotBucket.Content::namespaces);
    pods = replace(pods, replacements, PolicySnapshotBucket.Content::pods);
    replacements.forEach((number, bucket) -> replaceRecords(number, bucket.records()));
    if (current != null) {
      removed.add(current.record().hash());
    }
    added.add(index.record());
    removed.remove(index.record().hash());
    current = index;
    snapshot =
        new Snapshot(
            payload.enabled(),
            payload.listsAllPods(),
            payload.publishedAt(),
            policies,
            namespaces,
            pods);
  }

  /** Replaces the objects of some buckets. An object that has not changed retains its identity. */
  private static <V> PersistentSortedMap<String, V> replace(
      PersistentSortedMap<String, V> before,
      Map<Integer, Bucket> replacements,
      Function<PolicySnapshotBucket.Content, Map<String, V>> objects) {
    var changes = new HashMap<String, @Nullable V>();
    for (var key : before.keySet()) {
      if (replacements.containsKey(PolicySnapshotBucket.bucketOf(key))) {
        changes.put(key, null);
      }
    }
    replacements.values().forEach(bucket -> changes.putAll(objects.apply(bucket.content())));
    changes.entrySet().removeIf(each -> Objects.equals(each.getValue(), before.get(each.getKey())));
    return before.withAll(changes);
  }

  private void replaceRecords(int number, List<SignedRecord> records) {
    removed.addAll(hashes.getOrDefault(number, List.of()));
    hashes.remove(number);
    if (!records.isEmpty()) {
      hashes.put(number, records.stream().map(SignedRecord::hash).toList());
      records.forEach(record -> removed.remove(record.hash()));
      added.addAll(records);
    }
  }

  /** Returns a bucket, or null if its stored parts do not have the expected content. */
  private @Nullable Bucket bucket(
      IndexedRecordSet stored,
      RecordPublicKey writer,
      int number,
      PolicySnapshotIndex.Entry entry) {
    var records = new ArrayList<SignedRecord>();
    var pieces = new ArrayList<Bytes>();
    for (int part = 0; part < entry.parts(); part++) {
      var key = new PolicySnapshotBucket(number, part, Bytes.EMPTY);
      var found =
          stored.records(new RecordSlotKey(key.scope(), key.type(), key.subject(cluster), writer));
      if (!(TrustedPolicyReader.payload(found) instanceof PolicySnapshotBucket payload)) {
        return null;
      }
      records.addAll(found);
      pieces.add(payload.data());
    }
    var data = Bytes.concat(pieces).toArray();
    if (!PolicySnapshotIndex.Entry.of(entry.parts(), data).equals(entry)) {
      return null;
    }
    try {
      var content = PolicyRecordCodec.decode(data);
      if (Stream.of(
              content.policies().keySet(), content.namespaces().keySet(), content.pods().keySet())
          .flatMap(Set::stream)
          .allMatch(key -> PolicySnapshotBucket.bucketOf(key) == number)) {
        return new Bucket(records, content);
      }
      problems.accept("policy bucket %d has an object of another bucket".formatted(number));
    } catch (MalformedRecordException malformed) {
      problems.accept(
          "failed to decode policy bucket %d: %s".formatted(number, malformed.getMessage()));
    }
    return null;
  }
}
