// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Cidr;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.ServiceExportLimitCheck;
import io.selvedge.replication.trust.LiveRecordListsByWriter;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the signed limits of a cluster set on a node's store. It decides which records in the
 * scopes that span clusters are accepted, and finds those that must be deleted. Unlike within a
 * cluster, a record whose chain of trust has not arrived is rejected; gossip fetches it again after
 * the view has changed. Not thread-safe.
 */
final class ClusterSetLimitEnforcer {
  /** The maximum number of records in the scope of one profile, which limits its writers. */
  static final int MAX_PROFILE_RECORDS = 16;

  /** The maximum number of slices in a roster of exports. */
  private static final int MAX_ROSTER_SLICES = 256;

  /**
   * The number of exports that one tick may check for deletion, per cluster. The check reads all
   * exports of the cluster, so a large scope is checked less often than a small scope.
   */
  private static final int SWEPT_PER_TICK = 512;

  private final IndexedRecordSet records;
  private final long maxStoredBytes;
  private final Map<ReplicationScope, LiveRecordListsByWriter> rosters = new HashMap<>();
  private final Map<ReplicationScope.OfExports, ExportValidationInputs> rights = new HashMap<>();
  private final Map<ReplicationScope, Long> nextSweep = new HashMap<>();
  private final Set<ReplicationScope> unswept = new TreeSet<>();
  private @Nullable SignedRecord deferredProfile;
  private int deferralTicks = AuthorityHandoverDelay.TIMEOUT_TICKS;
  private boolean retry;
  private long ticks;

  /** The part of the cluster set that determines which exports of one cluster are valid. */
  private record ExportValidationInputs(
      SortedSet<Cidr> podCidrs, SortedSet<String> namespaces, List<RecordPublicKey> writers) {
    static @Nullable ExportValidationInputs of(
        TrustedFabricView view, ReplicationScope.OfExports scope) {
      var cluster = view.clusterSet().clusters().get(scope.cluster());
      return cluster == null || !view.clusterSetRules().isReplicated(scope)
          ? null
          : new ExportValidationInputs(
              cluster.published().podCidrs(),
              cluster.admission().exportNamespaces(),
              cluster.connectors().stream()
                  .map(MemberClusterProfile.Connector::recordKey)
                  .toList());
    }
  }

  ClusterSetLimitEnforcer(IndexedRecordSet records, GossipSettings settings) {
    this.records = records;
    this.maxStoredBytes = settings.maxStoredBytes();
  }

  /** Returns whether a verified record in a scope that spans clusters may be stored. */
  boolean accepts(SignedRecord record, TrustedFabricView view) {
    if (!hasRoomFor(record, view)) {
      return false;
    }
    if (record.scope() instanceof ReplicationScope.OfExports) {
      return isValidExport(record, view);
    }
    var decoded = record.decode().orElse(null);
    if (decoded == null) {
      return false;
    }
    var stored = view.stored(record.scope());
    if (view.clusterSetRules().accepts(decoded, stored)) {
      return !shouldDefer(record, view);
    }
    return deferredProfile != null
        && record.scope() instanceof ReplicationScope.ClusterSet
        && view.with(deferredProfile).clusterSetRules().accepts(decoded, stored);
  }

  /**
   * Reserves room for the cluster's own records. Remote exports may grow only in the first half of
   * the store, and other remote records only in the first three quarters.
   */
  private boolean hasRoomFor(SignedRecord record, TrustedFabricView view) {
    if (record.subject().cluster().equals(view.clusterSet().self())) {
      return true;
    }
    var entry = records.entry(record.scope(), record.slotHash());
    var index = records.index(record.scope());
    if (entry == null
        && index != null
        && record.scope() instanceof ReplicationScope.OfMemberCluster
        && index.size() >= MAX_PROFILE_RECORDS) {
      return false;
    }
    long limit =
        record.scope() instanceof ReplicationScope.OfExports
            ? maxStoredBytes / 2
            : maxStoredBytes / 4 * 3;
    return records.bytes() + record.size() <= limit
        || (entry != null
            && !entry.version().equals(record.version())
            && record.size() <= entry.bytes());
  }

  private boolean isValidExport(SignedRecord record, TrustedFabricView view) {
    var header = record.header();
    var known = rosters.get(record.scope());
    if (!view.clusterSetRules().isReplicated(record.scope())
        || (known != null && known.isDeleted(header))) {
      return false;
    }
    var decoded = record.decode().orElse(null);
    if (decoded != null && decoded.payload() instanceof Payload.Roster roster) {
      var name = header.subject().cluster();
      var cluster = view.clusterSet().clusters().get(name);
      return record.scope().equals(new ReplicationScope.OfExports(name))
          && cluster != null
          && cluster.hasConnector(header.writer())
          && roster.slices() <= MAX_ROSTER_SLICES
          && header.subject().equals(ServiceExportPublisher.rosterSubject(name, roster.slice()));
    }
    return decoded != null && ServiceExportLimitCheck.violation(decoded, view.clusterSet()) == null;
  }

  /**
   * Defers a profile of the host that revokes the authority that admitted this cluster, until the
   * new authority's admission has arrived. The cluster would otherwise lose the tunnel through
   * which that admission arrives. See {@link AuthorityHandoverDelay} for the timeout.
   */
  private boolean shouldDefer(SignedRecord record, TrustedFabricView view) {
    var clusterSet = view.clusterSet();
    if (clusterSet.isHost()
        || !record.scope().equals(new ReplicationScope.OfMemberCluster(clusterSet.host()))) {
      return false;
    }
    if (deferralTicks > 0
        && view.clusterSetRules().hasOwnAdmission()
        && !view.with(record).clusterSetRules().hasOwnAdmission()) {
      retry |= !Objects.equals(record, deferredProfile);
      deferredProfile = record;
      return true;
    }
    return false;
  }

  /** Advances time by one tick. Returns true if rejected records should be fetched again. */
  boolean tick() {
    ticks++;
    boolean expired = deferredProfile != null && deferralTicks > 0 && --deferralTicks == 0;
    boolean due = retry || expired;
    retry = false;
    return due;
  }

  /** Notes a stored or deleted record. A new roster may delete exports. */
  void markChanged(SignedRecord record) {
    if (record.type().equals(RecordType.ROSTER)) {
      unswept.add(record.scope());
    }
  }

  /**
   * Returns the admissions and profiles that are garbage in a changed cluster set, and schedules
   * the affected exports for {@link #sweepExports}.
   */
  List<SignedRecord> onClusterSetChanged(TrustedFabricView view) {
    var rules = view.clusterSetRules();
    if (!rules.hasMembershipRecord()) {
      return List.of();
    }
    if (!view.clusterSet().isMember()
        || (deferredProfile != null
            && records.previewMerge(deferredProfile) != IndexedRecordSet.MergeResult.ACCEPTED)) {
      deferredProfile = null;
      deferralTicks = AuthorityHandoverDelay.TIMEOUT_TICKS;
    }
    rights
        .entrySet()
        .removeIf(each -> !each.getValue().equals(ExportValidationInputs.of(view, each.getKey())));
    var garbage = new ArrayList<SignedRecord>();
    for (var scope : records.scopes()) {
      if (scope instanceof ReplicationScope.OfExports exports) {
        if (!rights.containsKey(exports)) {
          unswept.add(scope);
        }
      } else if (scope.spansClusters()
          && !(deferredProfile != null && scope instanceof ReplicationScope.ClusterSet)) {
        garbage.addAll(records.matching(scope, entry -> rules.isGarbage(scope, entry.writer())));
      }
    }
    return garbage;
  }

  /** Returns the exports that their writers have deleted or that the limits no longer permit. */
  List<SignedRecord> sweepExports(TrustedFabricView view) {
    if (unswept.isEmpty()) {
      return List.of();
    }
    var garbage = new ArrayList<SignedRecord>();
    nextSweep.values().removeIf(due -> due <= ticks);
    for (var scope : List.copyOf(unswept)) {
      if (scope instanceof ReplicationScope.OfExports exports && !nextSweep.containsKey(scope)) {
        var stored = records.records(scope);
        var now = ExportValidationInputs.of(view, exports);
        rights.compute(exports, (_, _) -> now);
        rosters.compute(scope, (_, _) -> now == null ? null : rostersAmong(stored));
        stored.stream().filter(record -> !isValidExport(record, view)).forEach(garbage::add);
        nextSweep.put(scope, ticks + 1 + stored.size() / SWEPT_PER_TICK);
        unswept.remove(scope);
      }
    }
    return garbage;
  }

  private static LiveRecordListsByWriter rostersAmong(List<SignedRecord> stored) {
    return LiveRecordListsByWriter.of(
        stored.stream()
            .filter(record -> record.type().equals(RecordType.ROSTER))
            .flatMap(record -> record.decode().stream())
            .toList());
  }
}
