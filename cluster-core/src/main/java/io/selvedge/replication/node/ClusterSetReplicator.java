// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.gossip.CrossClusterRecordQuotas;
import io.selvedge.replication.gossip.GossipRejectionReason;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.GossipStateMachine;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignatureVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.TrustedServiceExportReader;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.ClusterSetRecordAccessRules;
import io.selvedge.replication.trust.TrustedFabricView;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Performs the part of a {@link RecordReplicationStateMachine}'s work that concerns a cluster set.
 * It applies the cluster set's rules to the store, publishes and reads exported Services, and runs
 * the gossip with other clusters on a connector. Not thread-safe.
 */
final class ClusterSetReplicator {
  private final RecordReplicationStateMachine.Identity self;
  private final IndexedRecordSet stored;
  private final LocalRecordPublisher own;
  private final ReplicaAccess replica;
  private final ReplicationEffectQueue effects;
  private final SignatureVerifier verifier;
  private final GossipSettings settings;
  private final ClusterSetLimitEnforcer gate;
  private final ServiceExportPublisher ownExports;
  private final TrustedServiceExportReader exports = new TrustedServiceExportReader();
  private final ExportedEdgeRecordPublisher ownEdges;
  private final ExportedEdgeRecordLoader remoteEdges;

  /**
   * The records of a cluster set that came from a trusted source, but whose chain of trust has not
   * arrived yet. A join provides them before the authority has published the membership.
   */
  private final Map<RecordSlotKey, SignedRecord> awaitingTrust = new TreeMap<>();

  private @Nullable ClusterSetRecordAccessRules appliedRules;
  private @Nullable ClusterSetGossip clusterGossip;
  private Set<IpAddress> remoteConnectors = Set.of();

  /** The access to the view and to the gossip within this cluster. */
  interface ReplicaAccess {
    TrustedFabricView view();

    /** Returns whether storing a record would change the store. */
    boolean isNew(SignedRecord record);

    /** Returns whether a verified record must not be stored. */
    boolean isGarbage(SignedRecord record);

    /** Returns false while another node signs records with this node's key. */
    boolean maySign();

    /** Passes an input to the gossip within this cluster, and processes its effects. */
    void gossip(GossipStateMachine.Input input, Instant now, RandomGenerator random);

    /** Reapplies the quotas, which makes gossip fetch previously rejected records again. */
    void updateQuotas(Instant now, RandomGenerator random);
  }

  ClusterSetReplicator(
      RecordReplicationStateMachine.Identity self,
      IndexedRecordSet stored,
      LocalRecordPublisher own,
      ReplicaAccess replica,
      ReplicationEffectQueue effects,
      SignatureVerifier verifier,
      GossipSettings settings) {
    this.self = self;
    this.stored = stored;
    this.own = own;
    this.replica = replica;
    this.effects = effects;
    this.verifier = verifier;
    this.settings = settings;
    this.gate = new ClusterSetLimitEnforcer(stored, settings);
    Consumer<String> onFailure =
        problem ->
            effects.reject(self.subject().toString(), GossipRejectionReason.NOT_GRANTED, problem);
    this.ownExports = new ServiceExportPublisher(own, self.signer().key(), onFailure);
    this.ownEdges = new ExportedEdgeRecordPublisher(own, self.signer().key(), onFailure);
    this.remoteEdges = new ExportedEdgeRecordLoader(self.subject());
  }

  /** Returns the view with the cluster set that this connector is leaving, if there is one. */
  TrustedFabricView viewForPlanning() {
    var leaving = clusterGossip == null ? null : clusterGossip.leaving();
    return leaving == null ? replica.view() : replica.view().withClusterSet(leaving);
  }

  /** Returns the rejections that remote connectors caused, by their cluster. */
  SortedMap<String, SortedMap<GossipRejectionReason, Long>> rejections() {
    return clusterGossip == null ? Collections.emptySortedMap() : clusterGossip.rejections();
  }

  /** Returns whether a record in a scope that spans clusters may be stored. */
  boolean accepts(SignedRecord record) {
    return gate.accepts(record, replica.view());
  }

  void evictBodies() {
    if (clusterGossip != null) {
      clusterGossip.evictBodies();
    }
  }

  void setExports(TrustedServices parts, Instant now, RandomGenerator random) {
    ownExports.set(parts);
    writeExports(now, random);
  }

  void setRemoteConnectors(Set<IpAddress> addresses, Instant now, RandomGenerator random) {
    remoteConnectors = addresses;
    if (clusterGossip != null) {
      clusterGossip.setReachable(addresses, now, random);
    }
  }

  /** Processes a datagram from a remote connector. */
  void receive(IpAddress from, Bytes datagram, Instant now, RandomGenerator random) {
    if (clusterGossip != null) {
      clusterGossip.receive(from, datagram, now, random);
    }
  }

  /** Deletes the obsolete exports, and reports the remaining exports if they have changed. */
  void readExports(Instant now, RandomGenerator random) {
    deleteGarbage(gate.sweepExports(replica.view()), now, random);
    var exported = exports.read(stored, replica.view().clusterSet());
    if (exported != null) {
      effects.add(new ReplicationEffect.ExportsUpdated(exported));
    }
  }

  /** Returns the view with the current records about remote edges; the same view if it has them. */
  TrustedFabricView withRemoteEdges(TrustedFabricView view, Instant now) {
    return remoteEdges.update(view, stored, now);
  }

  void markExportChanged(SignedRecord record) {
    if (isEdge(record)) {
      remoteEdges.markChanged(record);
    } else {
      exports.markChanged(record);
    }
    gate.markChanged(record);
  }

  /**
   * Processes the records that the gossip within this cluster has stored.
   *
   * @param received whether the records came from a neighbour
   */
  void onStored(List<SignedRecord> records, boolean received, Instant now, RandomGenerator random) {
    if (received && records.stream().anyMatch(this::isOwnExport)) {
      ownExports.invalidate();
      ownEdges.invalidate();
    }
    if (clusterGossip != null) {
      clusterGossip.onStored(records, now, random);
    }
  }

  void onDeleted(List<SignedRecord> records) {
    for (var record : records) {
      if (isOwnExport(record) && isEdge(record)) {
        ownEdges.invalidate();
      } else if (isOwnExport(record)) {
        ownExports.onDeleted(record);
      }
    }
    if (clusterGossip != null) {
      clusterGossip.onDeleted(records);
    }
  }

  void onCorruption(Set<ReplicationScope> scopes) {
    ownExports.invalidate();
    ownEdges.invalidate();
    if (clusterGossip != null) {
      clusterGossip.onCorruption(scopes);
    }
  }

  /** Stores the records that span clusters, each as soon as its chain of trust has arrived. */
  void addFromTrustedSource(Collection<SignedRecord> records, Instant now, RandomGenerator random) {
    for (var record : records) {
      // The source passes on the records of other clusters, which could be forged.
      if (record.scope().spansClusters()
          && replica.isNew(record)
          && !Objects.equals(record, awaitingTrust.get(record.slot()))) {
        if (verifier.verify(record)) {
          awaitingTrust.merge(
              record.slot(),
              record,
              (one, other) -> one.version().compareTo(other.version()) > 0 ? one : other);
        } else {
          effects.reject(
              self.subject().toString(), GossipRejectionReason.BAD_SIGNATURE, record.toString());
        }
      }
    }
    if (records.stream().anyMatch(record -> record.scope().spansClusters())) {
      storeAwaitingTrust(now, random);
    }
  }

  private void storeAwaitingTrust(Instant now, RandomGenerator random) {
    if (!awaitingTrust.isEmpty()) {
      replica.gossip(
          new GossipStateMachine.RecordsPublished(List.copyOf(awaitingTrust.values())),
          now,
          random);
      awaitingTrust.values().removeIf(record -> !replica.isNew(record));
    }
  }

  void tick(Instant now, RandomGenerator random) {
    if (gate.tick()) {
      replica.updateQuotas(now, random);
      storeAwaitingTrust(now, random);
      if (clusterGossip != null) {
        clusterGossip.retryRejected(now, random);
      }
    }
    writeExports(now, random);
    var edges =
        replica.maySign() ? ownEdges.changes(stored, replica.view()) : List.<SignedRecord>of();
    if (!edges.isEmpty()) {
      replica.gossip(new GossipStateMachine.RecordsPublished(edges), now, random);
    }
    if (clusterGossip != null) {
      clusterGossip.tick(now, random);
      if (stopClusterGossipIfFinished()) {
        effects.add(new ReplicationEffect.ViewUpdated(replica.view()));
      }
    }
  }

  /** Applies a changed cluster set to the store, to the quotas and to gossip between clusters. */
  @SuppressWarnings("ReferenceEquality") // the rules are replaced when they change
  void update(Instant now, RandomGenerator random) {
    var rules = replica.view().clusterSetRules();
    if (rules == appliedRules) {
      return;
    }
    appliedRules = rules;
    var quotas = new CrossClusterRecordQuotas(rules);
    replica.gossip(new GossipStateMachine.ClusterSetQuotasChanged(quotas), now, random);
    if (clusterGossip == null
        && ClusterSetGossip.controlAddress(replica.view().clusterSet(), self.signer().key())
            != null) {
      clusterGossip =
          new ClusterSetGossip(
              self, stored, rules, new ClusterSetGossipAdapter(), verifier, settings);
      clusterGossip.setReachable(remoteConnectors, now, random);
    }
    if (clusterGossip != null) {
      clusterGossip.update(rules, quotas, now, random);
      stopClusterGossipIfFinished();
    }
    deleteGarbage(gate.onClusterSetChanged(replica.view()), now, random);
    storeAwaitingTrust(now, random);
  }

  private boolean stopClusterGossipIfFinished() {
    if (clusterGossip == null || !clusterGossip.isFinished()) {
      return false;
    }
    clusterGossip = null;
    effects.add(new ReplicationEffect.BindControlAddress(null));
    return true;
  }

  private void writeExports(Instant now, RandomGenerator random) {
    if (replica.maySign()) {
      var changes = ownExports.changes(stored, replica.view().clusterSet().own());
      if (!changes.isEmpty()) {
        replica.gossip(new GossipStateMachine.RecordsPublished(changes), now, random);
      }
    }
  }

  private void deleteGarbage(List<SignedRecord> garbage, Instant now, RandomGenerator random) {
    if (!garbage.isEmpty()) {
      replica.gossip(
          new GossipStateMachine.GarbageRecordsFound(garbage, replica::isGarbage), now, random);
    }
  }

  private static boolean isEdge(SignedRecord record) {
    return record.type().equals(RecordType.EXPORTED_EDGE);
  }

  private boolean isOwnExport(SignedRecord record) {
    return record.scope() instanceof ReplicationScope.OfExports
        && record.writer().equals(self.signer().key());
  }

  /** Connects gossip between clusters to the replica's store and effects. */
  private final class ClusterSetGossipAdapter implements ClusterSetGossip.ReplicaAccess {
    @Override
    public boolean isGarbage(SignedRecord record) {
      return replica.isGarbage(record);
    }

    @Override
    public void store(List<SignedRecord> records, Instant now, RandomGenerator random) {
      replica.gossip(new GossipStateMachine.RecordsPublished(records), now, random);
      for (var record : records) {
        if (record.writer().equals(self.signer().key())) {
          own.raiseAbove(record.version()); // an earlier run signed it, and lost its disk
          ownExports.invalidate();
          ownEdges.invalidate();
        }
      }
    }

    @Override
    public void emit(ReplicationEffect effect) {
      effects.add(effect);
    }
  }
}
