// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.policy;

import io.selvedge.model.Bytes;
import io.selvedge.model.NodePods;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.PodAddresses;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Derives the trusted network policies and pods from the stored records. Snapshots and {@link
 * NodePods} are accepted only from authorities, and {@link PodAddresses} only from the node that
 * they describe. It reads only what changed. Not thread-safe.
 */
public final class TrustedPolicyReader {
  /** The most namespaces that an edge replicates only because a node reports a pod in them. */
  private static final int MAX_REPORTED_NAMESPACES = 512;

  private static final Pattern NAMESPACE = Pattern.compile("[-a-z0-9]{1,63}");

  private final RecordSubjectId self;
  private final PolicySnapshotReader snapshots;
  private final Set<RecordSubjectId> changedPods = new HashSet<>();
  private final Set<RecordSubjectId> changedAddresses = new HashSet<>();
  private PersistentSortedMap<RecordSubjectId, NodePods> nodePods = PersistentSortedMap.empty();
  private PersistentSortedMap<RecordSubjectId, PodAddresses> podAddresses =
      PersistentSortedMap.empty();

  /** The nodes that are or have been at each site. */
  private final Map<String, Set<RecordSubjectId>> nodesBySite = new HashMap<>();

  private List<SignedRecord> saved = List.of();
  private List<RecordPublicKey> authorities = List.of();
  private @Nullable TrustedFabricView view;
  private @Nullable TrustedPolicies last;
  private @Nullable Set<String> subscribed;

  /**
   * A change to the saved copy of the last complete snapshot. The record store alone cannot provide
   * that snapshot after a restart, because an update replaces its records one by one.
   *
   * @param added the records to save first
   * @param removed the hashes of the records to delete afterwards
   */
  public record SnapshotChange(List<SignedRecord> added, List<Bytes> removed) {}

  /**
   * Creates a reader for the records that one node stores.
   *
   * @param problems receives the reason why a record of an authority cannot be used
   */
  public TrustedPolicyReader(RecordSubjectId self, Consumer<String> problems) {
    this.self = self;
    this.snapshots = new PolicySnapshotReader(problems);
  }

  /** Provides the records that an earlier run saved. Call this before the first read. */
  public void restore(List<SignedRecord> records) {
    saved = records;
  }

  /** Marks a record as changed after it was stored or removed. */
  public void markChanged(SignedRecord record) {
    var type = record.type();
    boolean byAuthority = authorities.contains(record.writer());
    if (record.scope() instanceof ReplicationScope.OfNode(var node)) {
      if (type.equals(RecordType.POD_ADDRESSES)) {
        changedAddresses.add(node);
      } else if (byAuthority) {
        changedPods.add(node);
      }
    } else if (byAuthority) {
      snapshots.markChanged(record.slot());
    }
  }

  /**
   * Returns the current state, or null if nothing has changed since the last call.
   *
   * @param settled false while further records of a change may be on their way
   */
  @SuppressWarnings("ReferenceEquality") // unchanged values retain their identity
  public @Nullable TrustedPolicies read(
      IndexedRecordSet stored, TrustedFabricView now, boolean settled) {
    subscribed = namespaces(stored);
    boolean podsChanged = now != view || !changedPods.isEmpty() || !changedAddresses.isEmpty();
    if (now != view) {
      onViewChanged(now);
    }
    if (settled) {
      snapshots.read(stored, authorities);
    }
    changedPods.forEach(node -> readPods(stored, now, node));
    changedAddresses.forEach(node -> readAddresses(stored, now, node));
    changedPods.clear();
    changedAddresses.clear();
    if (podsChanged || last == null || last.snapshot() != snapshots.snapshot()) {
      updateSubscriptions(stored, now);
    }
    boolean updating = snapshots.isUpdating() || !settled;
    if (last != null
        && last.snapshot() == snapshots.snapshot()
        && last.updating() == updating
        && last.nodePods() == nodePods
        && last.podAddresses() == podAddresses) {
      return null;
    }
    last = new TrustedPolicies(snapshots.snapshot(), updating, nodePods, podAddresses);
    return last;
  }

  /** Returns the namespaces whose policies this node must replicate if it is an edge. */
  public Set<String> namespaces(IndexedRecordSet stored) {
    if (subscribed != null) {
      return subscribed;
    }
    var found = new HashSet<String>();
    for (var scope : stored.scopes()) {
      if (scope instanceof ReplicationScope.OfNamespace(var name)) {
        found.add(name);
      }
    }
    return found;
  }

  /**
   * Selects the namespaces with a pod at this edge's site. If the authority does not know all pods,
   * the nodes' own reports count too, and an edge retains a namespace while its pods restart.
   */
  private void updateSubscriptions(IndexedRecordSet stored, TrustedFabricView now) {
    var own = now.nodeGrant(self);
    if (own == null || !own.isEdge()) {
      return;
    }
    var listed = new HashSet<String>();
    nodePods.forEach((node, pods) -> {
      if (isAtSite(node, own, now)) {
        pods.pods().values().forEach(pod -> listed.add(pod.namespace()));
      }
    });
    var reported =
        Stream.concat(Stream.of(self), podAddresses.keySet().stream())
            .filter(node -> isAtSite(node, own, now))
            .flatMap(node -> Stream.ofNullable(podAddresses.get(node)))
            .flatMap(each -> each.entries().stream())
            .map(entry -> entry.pod().replaceFirst("/.*", ""))
            .filter(NAMESPACE.asMatchPredicate())
            .toList();
    if (!listsAllPods() || !nodePods.containsKey(self)) {
      Stream.concat(reported.stream(), namespaces(stored).stream().sorted())
          .distinct()
          .limit(MAX_REPORTED_NAMESPACES)
          .forEach(listed::add);
    }
    subscribed = listed;
    // A pod that still runs after its deletion retains its last policies.
    snapshots.retain(name -> listed.contains(name) || reported.contains(name));
  }

  private boolean listsAllPods() {
    var snapshot = snapshots.snapshot();
    return snapshot != null && snapshot.listsAllPods();
  }

  private static boolean isAtSite(RecordSubjectId node, NodeGrant member, TrustedFabricView now) {
    var grant = now.nodeGrant(node);
    return grant != null && grant.site().equals(member.site());
  }

  /** Returns, on a node that has all records, whether an edge may read a namespace's policies. */
  public boolean mayRead(RecordSubjectId edge, String namespace, TrustedFabricView now) {
    var grant = now.nodeGrant(edge);
    return !listsAllPods()
        || (grant != null
            && nodesBySite.getOrDefault(grant.site(), Set.of()).stream()
                .anyMatch(node -> hasPod(node, namespace) && isAtSite(node, grant, now)));
  }

  private boolean hasPod(RecordSubjectId node, String namespace) {
    var pods = nodePods.get(node);
    return pods != null && !pods.pods().subMap(namespace + "/", namespace + "0").isEmpty();
  }

  /** Returns the change that the caller must save after a read, or null if there is none. */
  public @Nullable SnapshotChange drainUnsaved() {
    return snapshots.drainUnsaved();
  }

  private void onViewChanged(TrustedFabricView now) {
    if (view == null) {
      snapshots.restore(saved, now);
      saved = List.of();
      changedAddresses.addAll(now.grants().keySet());
    } else {
      var regranted = now.since(view).changedGrants();
      changedPods.addAll(regranted);
      changedAddresses.addAll(regranted);
    }
    var active = now.trust().activeAuthorities();
    if (!active.equals(authorities)) {
      authorities = active;
      snapshots.markAuthoritiesChanged();
      changedPods.addAll(now.grants().keySet());
    }
    view = now;
  }

  /** Reads the pods of a node. The previous pods stay in effect while a part is missing. */
  private void readPods(IndexedRecordSet stored, TrustedFabricView now, RecordSubjectId node) {
    var grant = now.nodeGrant(node);
    if (grant == null) {
      nodePods = nodePods.with(node, null);
      return;
    }
    nodesBySite.computeIfAbsent(grant.site(), _ -> HashSet.newHashSet(1)).add(node);
    for (var writer : authorities) {
      if (part(stored, RecordType.NODE_PODS, node, 0, writer) instanceof NodePods first
          && first.parts() > 0) {
        var pods = new TreeMap<>(first.pods());
        for (int i = 1; i < first.parts(); i++) {
          if (!(part(stored, first.type(), node, i, writer) instanceof NodePods next)
              || next.parts() != first.parts()) {
            return;
          }
          pods.putAll(next.pods());
        }
        var before = nodePods.get(node);
        if (before != null) {
          pods.replaceAll((id, pod) -> {
            var old = before.pods().get(id);
            return old != null && old.equals(pod) ? old : pod;
          });
        }
        nodePods = nodePods.withIfDifferent(node, new NodePods(pods));
        return;
      }
    }
  }

  /**
   * Reads the addresses of a node. An entry never moves to another part, so the parts that have
   * arrived are used even if a later part is missing.
   */
  private void readAddresses(IndexedRecordSet stored, TrustedFabricView now, RecordSubjectId node) {
    var grant = now.grant(node);
    var parts =
        grant == null
            ? List.<PodAddresses>of()
            : addressParts(stored, node, grant.payload().recordKey());
    var entries = parts.stream().flatMap(part -> part.entries().stream()).toList();
    boolean complete = parts.stream().allMatch(part -> part.parts() <= parts.size());
    // The first addresses of a node replace those from the API, so they must be complete.
    boolean usable =
        !parts.isEmpty()
            && parts.stream().noneMatch(PodAddresses::withdrawn)
            && (complete || podAddresses.containsKey(node));
    podAddresses = podAddresses.withIfDifferent(node, usable ? new PodAddresses(entries) : null);
  }

  /** Returns the stored parts of the addresses that a node has signed with a key, in order. */
  public static List<PodAddresses> addressParts(
      IndexedRecordSet stored, RecordSubjectId node, RecordPublicKey key) {
    var parts = new TreeMap<Integer, PodAddresses>();
    int type = RecordType.POD_ADDRESSES.number();
    for (var record :
        stored.matching(
            new ReplicationScope.OfNode(node),
            entry -> entry.type() == type && entry.writer().equals(key))) {
      var slot = stored.entry(record.scope(), record.slotHash());
      if (slot != null
          && !slot.isEquivocation()
          && payload(List.of(record)) instanceof PodAddresses part
          && record.subject().equals(NodePods.subject(node, part.part()))) {
        parts.put(part.part(), part);
      }
    }
    return List.copyOf(parts.values());
  }

  private static @Nullable Payload part(
      IndexedRecordSet stored,
      RecordType type,
      RecordSubjectId node,
      int part,
      RecordPublicKey writer) {
    var subject = NodePods.subject(node, part);
    return payload(
        stored.records(
            new RecordSlotKey(new ReplicationScope.OfNode(node), type, subject, writer)));
  }

  /** Returns the payload of a slot, or null if it is empty, malformed or in conflict. */
  static @Nullable Payload payload(List<SignedRecord> slot) {
    return slot.size() == 1 ? slot.getFirst().decodePayload() : null;
  }
}
