// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.policy;

import io.selvedge.model.Bytes;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.PersistentSortedSet;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PolicySnapshotBucket.Content;
import io.selvedge.model.PolicySnapshotIndex;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.policy.PolicySnapshotAssembler.Bucket;
import io.selvedge.replication.policy.TrustedPolicies.Snapshot;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Combines the snapshot of the cluster with those of the namespaces that it lists. The key of the
 * cluster's snapshot is the empty namespace.
 */
final class PolicySnapshotReader {
  private final Consumer<String> problems;
  private final Map<String, PolicySnapshotAssembler> assemblers = new HashMap<>();
  private final Set<RecordSlotKey> changedSlots = new HashSet<>();
  private final SortedSet<String> changed = new TreeSet<>();
  private final Set<String> updating = new HashSet<>();
  private boolean scanned;

  /** The buckets that the maps below contain, by namespace. */
  private final Map<String, Set<Bucket>> merged = new HashMap<>();

  private final Set<String> listed = new HashSet<>();

  /** A pod that moves to another snapshot can briefly be in both. */
  private final Map<String, PodIdentity> clusterPods = new HashMap<>();

  private final Map<String, PodIdentity> namespacePods = new HashMap<>();
  private PersistentSortedMap<String, NetworkPolicy> policies = PersistentSortedMap.empty();
  private PersistentSortedMap<String, SortedMap<String, String>> namespaces =
      PersistentSortedMap.empty();
  private PersistentSortedMap<String, PodIdentity> pods = PersistentSortedMap.empty();
  private PersistentSortedSet<String> missing = PersistentSortedSet.empty();
  private long publishedAt;
  private @Nullable Snapshot snapshot;

  private final List<SignedRecord> added = new ArrayList<>();
  private final Set<Bytes> removed = new LinkedHashSet<>();

  PolicySnapshotReader(Consumer<String> problems) {
    this.problems = problems;
  }

  @Nullable Snapshot snapshot() {
    return snapshot;
  }

  boolean isUpdating() {
    return !updating.isEmpty();
  }

  void markChanged(RecordSlotKey slot) {
    changedSlots.add(slot);
  }

  void markAuthoritiesChanged() {
    scanned = false;
  }

  /** Adopts the snapshots that an earlier run saved, if an authority of this fabric signed them. */
  void restore(List<SignedRecord> saved, TrustedFabricView view) {
    var writers = saved.stream().map(SignedRecord::writer).distinct();
    read(new IndexedRecordSet(saved), writers.filter(view::isAuthority).toList());
    saved.forEach(each -> removed.add(each.hash()));
    added.forEach(each -> removed.remove(each.hash()));
    added.clear();
    scanned = false;
  }

  void read(IndexedRecordSet stored, List<RecordPublicKey> authorities) {
    if (!scanned) {
      scanned = true;
      assemblers.values().forEach(PolicySnapshotAssembler::forgetStored);
      changed.addAll(assemblers.keySet());
      stored.scopes().stream()
          .filter(scope -> !scope.isInView() && !scope.spansClusters())
          .flatMap(scope ->
              stored.matching(scope, entry -> new RecordType(entry.type()).isPolicy()).stream())
          .forEach(record -> changedSlots.add(record.slot()));
    }
    for (var slot : changedSlots) {
      if (authorities.contains(slot.writer())) {
        var namespace = slot.scope() instanceof ReplicationScope.OfNamespace(var name) ? name : "";
        assemblers
            .computeIfAbsent(namespace, _ -> new PolicySnapshotAssembler(problems))
            .update(slot, stored.records(slot));
        changed.add(namespace);
      }
    }
    changedSlots.clear();
    for (var namespace : changed) {
      var assembler = assemblers.get(namespace);
      updating.remove(namespace);
      if (assembler != null) {
        var before = assembler.hashes();
        var records = assembler.assemble(stored, authorities);
        if (!records.isEmpty()) {
          removed.addAll(before);
          removed.removeAll(assembler.hashes());
          records.stream().filter(each -> !before.contains(each.hash())).forEach(added::add);
        }
        if (assembler.isUpdating()) {
          updating.add(namespace);
        }
      }
    }
    mergeChanges();
  }

  /** Forgets the snapshots of the namespaces that this node no longer needs. */
  void retain(Predicate<String> needed) {
    assemblers
        .entrySet()
        .removeIf(each -> {
          boolean obsolete = !each.getKey().isEmpty() && !needed.test(each.getKey());
          if (obsolete) {
            removed.addAll(each.getValue().hashes());
            updating.remove(each.getKey());
            changed.add(each.getKey());
          }
          return obsolete;
        });
    mergeChanges();
  }

  private void mergeChanges() {
    if (changed.isEmpty()) {
      return;
    }
    // The cluster comes first, and marks the namespaces that it starts or ceases to list.
    while (!changed.isEmpty()) {
      merge(changed.removeFirst());
    }
    var cluster = indexOf("");
    if (cluster != null) {
      var next =
          new Snapshot(
              cluster.enabled(),
              cluster.listsAllPods(),
              publishedAt,
              policies,
              namespaces,
              pods,
              missing);
      snapshot = next.equals(snapshot) ? snapshot : next;
    }
  }

  private @Nullable PolicySnapshotIndex indexOf(String namespace) {
    var assembler = assemblers.get(namespace);
    return assembler == null ? null : assembler.index();
  }

  private void merge(String namespace) {
    var index = indexOf(namespace);
    boolean isListed = listed.contains(namespace);
    Set<Bucket> after = Collections.newSetFromMap(new IdentityHashMap<>(1));
    if (index != null && (namespace.isEmpty() || (isListed && index.enabled()))) {
      after.addAll(Objects.requireNonNull(assemblers.get(namespace)).buckets());
      publishedAt = Math.max(publishedAt, index.publishedAt());
    }
    missing = missing.with(namespace, isListed && after.isEmpty());
    var before = Objects.requireNonNullElse(merged.put(namespace, after), Set.<Bucket>of());
    var old = before.stream().filter(each -> !after.contains(each)).map(Bucket::content).toList();
    var now = after.stream().filter(each -> !before.contains(each)).map(Bucket::content).toList();
    policies = replace(policies, old, now, Content::policies);
    namespaces = replace(namespaces, old, now, Content::namespaces);
    var own = namespace.isEmpty() ? clusterPods : namespacePods;
    for (var content : old) {
      content.pods().keySet().forEach(own::remove);
      content.withPolicies().forEach(listed::remove);
    }
    for (var content : now) {
      own.putAll(content.pods());
      listed.addAll(content.withPolicies());
    }
    for (var content : ImmutableCopies.concat(old, now)) {
      changed.addAll(content.withPolicies());
      for (var id : content.pods().keySet()) {
        pods = pods.withIfDifferent(id, clusterPods.getOrDefault(id, namespacePods.get(id)));
      }
    }
    merged.remove(namespace, Set.of());
  }

  /** Returns a map in which the entries that did not change are the same instances. */
  private static <V> PersistentSortedMap<String, V> replace(
      PersistentSortedMap<String, V> map,
      List<Content> old,
      List<Content> now,
      Function<Content, Map<String, V>> entries) {
    var changes = new HashMap<String, @Nullable V>();
    old.forEach(each -> entries.apply(each).keySet().forEach(key -> changes.put(key, null)));
    now.forEach(each -> changes.putAll(entries.apply(each)));
    var result = map;
    for (var change : changes.entrySet()) {
      result = result.withIfDifferent(change.getKey(), change.getValue());
    }
    return result;
  }

  /** Returns the difference between the saved records and those of the current snapshots. */
  TrustedPolicyReader.@Nullable SnapshotChange drainUnsaved() {
    if (added.isEmpty() && removed.isEmpty()) {
      return null;
    }
    var change = new TrustedPolicyReader.SnapshotChange(List.copyOf(added), List.copyOf(removed));
    added.clear();
    removed.clear();
    return change;
  }
}
