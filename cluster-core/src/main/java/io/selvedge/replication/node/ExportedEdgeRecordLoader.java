// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.ExportedEdge;
import io.selvedge.model.IkeKey;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.ratelimit.TokenBucket;
import io.selvedge.ratelimit.TokenBucketRate;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.ServiceExportLimitCheck;
import io.selvedge.replication.trust.RemoteClusterEdgeRecordReader;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.replication.trust.TrustedFabricView;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Adds the records about an edge's {@link RemoteClusterEdgeRecordReader} to its view. They share
 * their scope with the exported Services, which are too many for the view, so only their slots are
 * read. Another cluster therefore cannot enlarge the view by describing further edges. Not
 * thread-safe.
 */
final class ExportedEdgeRecordLoader {
  /**
   * The rate at which one cluster may introduce keys. The IKE daemon retains every public key that
   * it has ever loaded, even after the connection has been unloaded.
   */
  private static final TokenBucketRate NEW_KEYS =
      new TokenBucketRate(1, 60, 2 * RemoteClusterEdgeRecordReader.MAX_EDGES);

  private final RecordSubjectId self;
  private final Set<RecordSlotKey> changed = new TreeSet<>();
  private final SortedMap<RecordSlotKey, DecodedRecord> loaded = new TreeMap<>();
  private final Map<String, TokenBucket> newKeys = new HashMap<>();

  /** The key that was last accepted for each edge, by the subject of its records. */
  private final Map<RecordSubjectId, IkeKey> keys = new HashMap<>();

  /** The slots whose keys have exceeded the rate, by cluster. */
  private final Map<String, Set<RecordSlotKey>> deferred = new HashMap<>();

  private Set<RecordSlotKey> wanted = Set.of();
  private TrustedClusterSetView clusterSet = TrustedClusterSetView.NONE;
  private @Nullable String edge;

  ExportedEdgeRecordLoader(RecordSubjectId self) {
    this.self = self;
  }

  /** Notes a stored or deleted record. */
  void markChanged(SignedRecord record) {
    if (wanted.contains(record.slot())) {
      changed.add(record.slot());
    }
  }

  /** Returns the view with the current records, or the same view if they have not changed. */
  @SuppressWarnings("ReferenceEquality") // a cluster set is replaced whenever it changes
  TrustedFabricView update(TrustedFabricView view, IndexedRecordSet stored, Instant now) {
    var grant = view.nodeGrant(self);
    var name = grant != null && grant.isEdge() ? grant.name() : null;
    if (view.clusterSet() != clusterSet || !Objects.equals(name, edge)) {
      clusterSet = view.clusterSet();
      edge = name;
      changed.addAll(wanted);
      wanted = name == null || !clusterSet.isMember() ? Set.of() : slots(name);
      changed.addAll(wanted);
      keys.keySet()
          .retainAll(wanted.stream().map(RecordSlotKey::subject).collect(Collectors.toSet()));
      newKeys.keySet().retainAll(clusterSet.clusters().keySet());
      deferred.clear();
    }
    deferred.forEach((cluster, slots) -> {
      if (budget(cluster, now).millisUntil(1, now) == 0) {
        changed.addAll(slots);
        slots.clear();
      }
    });
    if (changed.isEmpty()) {
      return view;
    }
    var scopes = new HashMap<ReplicationScope, List<DecodedRecord>>();
    for (var slot : changed) {
      var record = wanted.contains(slot) ? read(stored, slot) : null;
      if (record != null
          && record.payload() instanceof ExportedEdge described
          && !acceptsKey(slot, described.ikeKey(), now)) {
        // Omitting the record would let the copy of a stopped connector restore an old key.
        record = new DecodedRecord(record.header(), described.withdrawn());
      }
      if (!Objects.equals(
          record, record == null ? loaded.remove(slot) : loaded.put(slot, record))) {
        scopes.put(slot.scope(), new ArrayList<>());
      }
    }
    changed.clear();
    loaded.forEach((slot, record) -> {
      var records = scopes.get(slot.scope());
      if (records != null) {
        records.add(record);
      }
    });
    return scopes.isEmpty() ? view : view.update(scopes);
  }

  /** Returns whether a key may be used now. Otherwise its slot is read again later. */
  private boolean acceptsKey(RecordSlotKey slot, @Nullable IkeKey key, Instant now) {
    var before = loaded.get(slot);
    if (key == null
        || key.equals(keys.get(slot.subject()))
        || (before != null
            && before.payload() instanceof ExportedEdge known
            && key.equals(known.ikeKey()))) {
      return true;
    }
    var cluster = slot.subject().cluster();
    if (!budget(cluster, now).tryTakeWhole(now)) {
      deferred.computeIfAbsent(cluster, _ -> new HashSet<>()).add(slot);
      return false;
    }
    keys.put(slot.subject(), key);
    return true;
  }

  private TokenBucket budget(String cluster, Instant now) {
    return newKeys.computeIfAbsent(cluster, _ -> new TokenBucket(NEW_KEYS, now));
  }

  /** Returns the valid record in a slot. Two records with the same version are both skipped. */
  private @Nullable DecodedRecord read(IndexedRecordSet stored, RecordSlotKey slot) {
    var records = stored.records(slot);
    var record = records.size() == 1 ? records.getFirst().decode().orElse(null) : null;
    return record != null && ServiceExportLimitCheck.violation(record, clusterSet) == null
        ? record
        : null;
  }

  private Set<RecordSlotKey> slots(String name) {
    var slots = new HashSet<RecordSlotKey>();
    for (var remote : RemoteClusterEdgeRecordReader.of(clusterSet, name)) {
      var cluster = Objects.requireNonNull(clusterSet.clusters().get(remote.cluster()));
      var subject = ExportedEdge.subject(cluster.name(), remote.uid());
      for (var connector : cluster.connectors()) {
        slots.add(
            new RecordSlotKey(
                new ReplicationScope.OfExports(cluster.name()),
                RecordType.EXPORTED_EDGE,
                subject,
                connector.recordKey()));
      }
    }
    return slots;
  }
}
