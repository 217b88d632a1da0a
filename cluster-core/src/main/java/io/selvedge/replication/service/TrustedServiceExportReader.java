// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.service;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ExportedService;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.replication.trust.TrustedMemberCluster;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Derives the trusted exports from the stored records, skipping records that violate the {@link
 * ServiceExportLimitCheck}. It reads only changed records, and all exports of a cluster whose
 * limits or connectors have changed. It omits the Services of a remote cluster that exceed {@link
 * ServiceExportLimitCheck#MAX_BACKENDS}. Endpoints get the addresses that work in this cluster. Not
 * thread-safe.
 */
public final class TrustedServiceExportReader {
  private final Set<RecordSlotKey> changed = new HashSet<>();
  private final Map<String, ValidationInputs> limits = new HashMap<>();
  private TrustedClusterSetView clusterSet = TrustedClusterSetView.NONE;

  /**
   * All valid exports. Services over the budget remain encoded here, because they may fit later.
   */
  private TrustedServiceExports exports = TrustedServiceExports.NONE;

  private TrustedServiceExports withinBudget = TrustedServiceExports.NONE;

  /** The inputs that determine which exports of a cluster are valid. */
  private record ValidationInputs(
      SortedSet<Cidr> podCidrs,
      ClusterCidrTranslation translation,
      SortedSet<String> namespaces,
      Map<String, RecordPublicKey> writers) {
    static ValidationInputs of(TrustedMemberCluster cluster, ClusterCidrTranslation translation) {
      var writers = new TreeMap<String, RecordPublicKey>();
      cluster.connectors().forEach(each -> writers.put(each.name(), each.recordKey()));
      return new ValidationInputs(
          cluster.published().podCidrs(),
          translation,
          cluster.admission().exportNamespaces(),
          writers);
    }
  }

  /** Marks a record as changed after it was stored or removed. Ignores all but exports. */
  public void markChanged(SignedRecord record) {
    if (record.scope() instanceof ReplicationScope.OfExports(var cluster)
        && limits.containsKey(cluster)
        && record.type().equals(RecordType.EXPORTED_SERVICE)) {
      changed.add(record.slot());
    }
  }

  /**
   * Returns the current trusted exports, or null if nothing has changed since the last call. Before
   * the first call, the exports are {@link TrustedServiceExports#NONE}.
   */
  @SuppressWarnings("ReferenceEquality") // each object is replaced only when it changes
  public @Nullable TrustedServiceExports read(IndexedRecordSet stored, TrustedClusterSetView now) {
    if (now == clusterSet && changed.isEmpty()) {
      return null;
    }
    var before = exports;
    if (now != clusterSet) {
      clusterSet = now;
      updateLimits(stored);
    }
    changed.stream()
        .collect(
            Collectors.groupingBy(slot -> ((ReplicationScope.OfExports) slot.scope()).cluster()))
        .forEach((cluster, slots) -> apply(cluster, slots, stored));
    changed.clear();
    if (exports == before) {
      return null;
    }
    ImmutableCopies.union(before.copies().keySet(), exports.copies().keySet()).stream()
        .filter(cluster -> exports.of(cluster) != before.of(cluster))
        .forEach(this::applyBudget);
    return withinBudget;
  }

  /**
   * Limits a cluster's exports, regardless of the order in which their records arrived. Each
   * connector's copy has the whole budget, because a node imports only one copy at a time.
   */
  private void applyBudget(String cluster) {
    withinBudget = withinBudget.without(cluster);
    long budget =
        cluster.equals(clusterSet.self()) ? Long.MAX_VALUE : ServiceExportLimitCheck.MAX_BACKENDS;
    var omitted = new TreeSet<String>();
    exports
        .of(cluster)
        .forEach((connector, services) -> {
          var excess = services.overBudget(budget);
          omitted.addAll(excess);
          withinBudget = withinBudget.with(cluster, connector, services.without(excess));
        });
    if (!omitted.isEmpty()) {
      withinBudget =
          withinBudget.withProblem(
              cluster,
              ("the exports of cluster %s exceed the limit of %d backends (ports times endpoints),"
                      + " so this cluster omits %d of those Services, such as %s: export fewer"
                      + " Services, ports or endpoints from %s")
                  .formatted(
                      cluster,
                      ServiceExportLimitCheck.MAX_BACKENDS,
                      omitted.size(),
                      omitted.first(),
                      cluster));
    }
  }

  private void updateLimits(IndexedRecordSet stored) {
    for (var name : ImmutableCopies.union(limits.keySet(), clusterSet.clusters().keySet())) {
      var cluster = clusterSet.clusters().get(name);
      var current = cluster == null ? null : ValidationInputs.of(cluster, clusterSet.translation());
      if (!Objects.equals(current, limits.get(name))) {
        limits.compute(name, (_, _) -> current);
        exports = exports.of(name).isEmpty() ? exports : exports.without(name);
        stored.records(new ReplicationScope.OfExports(name)).forEach(this::markChanged);
      }
    }
  }

  private void apply(String cluster, List<RecordSlotKey> slots, IndexedRecordSet stored) {
    var current = limits.get(cluster);
    if (current == null) {
      return;
    }
    current
        .writers()
        .forEach((connector, key) -> {
          var written =
              slots.stream()
                  .filter(
                      slot -> slot.writer().equals(key) && slot.subject().cluster().equals(cluster))
                  .toList();
          if (!written.isEmpty()) {
            var change = exports.of(cluster, connector).toBuilder();
            written.forEach(slot -> apply(slot, stored.records(slot), change));
            exports = exports.with(cluster, connector, change.build());
          }
        });
  }

  /** Applies the records of one slot. Two records with the same version are both skipped. */
  private void apply(
      RecordSlotKey slot, List<SignedRecord> records, TrustedServices.Builder change) {
    var part = ExportedService.partOf(slot.subject());
    var record = records.size() == 1 ? records.getFirst().decode().orElse(null) : null;
    if (part == null) {
      return;
    }
    if (record != null
        && record.payload() instanceof ExportedService(var spec)
        && ServiceExportLimitCheck.violation(record, clusterSet) == null) {
      // A hostile writer can set fields that an export must not have.
      var isTombstone = spec.equals(ServiceSpec.tombstone(spec.namespace(), spec.name()));
      change.put(
          part,
          isTombstone
              ? null
              : clusterSet.translation().toLocal(ExportedService.of(spec, spec.pods()).spec()),
          record.header().version());
    } else {
      change.put(part, null, new RecordVersion(0, 0));
    }
  }
}
