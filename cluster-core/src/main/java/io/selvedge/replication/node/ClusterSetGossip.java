// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Bytes;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.KeyedLimiter;
import io.selvedge.replication.gossip.CrossClusterRecordQuotas;
import io.selvedge.replication.gossip.GossipDatagram;
import io.selvedge.replication.gossip.GossipRateLimitTier;
import io.selvedge.replication.gossip.GossipRejectionReason;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.GossipStateMachine;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignatureVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ClusterSetRecordAccessRules;
import io.selvedge.replication.trust.RecordReadPermissions;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.wire.GossipMessage;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Replicates records between the connectors of different clusters. It runs a second {@link
 * GossipStateMachine} on a subset of the node's store, the scopes that span clusters, so no other
 * record can leave or enter the cluster this way. It exists only on the connectors of an admitted
 * cluster. Not thread-safe.
 */
final class ClusterSetGossip {
  /**
   * The number of ticks for which a connector retains its tunnels after its cluster has left the
   * cluster set, so that it can deliver the profile that announces this.
   */
  static final int LEAVE_TICKS = 4;

  /** The number of times that the last record for a cluster is sent, in case of packet loss. */
  private static final int LAST_RECORD_COPIES = 3;

  private final RecordReplicationStateMachine.Identity self;
  private final IndexedRecordSet store;
  private final ReplicaAccess replica;
  private final GossipStateMachine gossip;
  private final DatagramAuthenticator authenticator;
  private final KeyedLimiter<String> clusterRates =
      new KeyedLimiter<>(FloodLimits.CLUSTER_GOSSIP_BYTES);
  private final Map<String, GossipRejectionCounts> rejections = new TreeMap<>();
  private SortedMap<RecordSubjectId, Peer> peers = new TreeMap<>();
  private Map<IpAddress, Peer> peersByAddress = Map.of();
  private SortedMap<RecordSubjectId, GossipStateMachine.NeighbourInfo> neighbours = new TreeMap<>();
  private Set<IpAddress> reachable = Set.of();
  private ClusterSetRecordAccessRules rules;
  private @Nullable IpAddress boundAddress;
  private int leaveTicks = -1;
  private int signatureChecks;
  private boolean hasRejected;

  /**
   * The functions of the {@link RecordReplicationStateMachine} that gossip between clusters uses.
   */
  interface ReplicaAccess {
    /** Returns whether a verified record must not be stored. */
    boolean isGarbage(SignedRecord record);

    /** Adds records to the node's store, and replicates them within the cluster. */
    void store(List<SignedRecord> records, Instant now, RandomGenerator random);

    void emit(ReplicationEffect effect);
  }

  /** A connector of a cluster with which this cluster exchanges records. */
  private record Peer(RecordSubjectId id, IpAddress controlAddress, RecordPublicKey key) {}

  /** Creates an instance without peers. Call {@link #update} before any other method. */
  ClusterSetGossip(
      RecordReplicationStateMachine.Identity self,
      IndexedRecordSet store,
      ClusterSetRecordAccessRules rules,
      ReplicaAccess replica,
      SignatureVerifier verifier,
      GossipSettings settings) {
    this.self = self;
    this.store = store;
    this.rules = rules;
    this.replica = replica;
    SignatureVerifier counting =
        (key, bytes, signature) -> {
          signatureChecks++;
          return verifier.verify(key, bytes, signature);
        };
    this.gossip = new GossipStateMachine(Set.of(), store.newSubset(), counting::verify, settings);
    this.authenticator = new DatagramAuthenticator(self, settings);
  }

  /** Returns the control address of the connector with the given key, or null if there is none. */
  static @Nullable IpAddress controlAddress(TrustedClusterSetView clusterSet, RecordPublicKey key) {
    var own = clusterSet.own();
    return own == null
        ? null
        : own.connectors().stream()
            .filter(each -> each.recordKey().equals(key))
            .map(own.admission()::controlAddress)
            .findFirst()
            .orElse(null);
  }

  /** Returns the cluster set that this cluster has just left, or null if it is not leaving. */
  @Nullable ClusterSetRecordAccessRules leaving() {
    return leaveTicks > 0 ? rules : null;
  }

  /** Returns whether this node no longer takes part in gossip between clusters. */
  boolean isFinished() {
    return leaveTicks == 0;
  }

  /** Applies a changed cluster set. */
  void update(
      ClusterSetRecordAccessRules next,
      CrossClusterRecordQuotas quotas,
      Instant now,
      RandomGenerator random) {
    var clusterSet = next.clusterSet();
    if (controlAddress(clusterSet, self.signer().key()) == null) {
      if (leaveTicks < 0) {
        leaveTicks = clusterSet.own() == null && !neighbours.isEmpty() ? LEAVE_TICKS : 0;
        sendOwnProfile();
      }
      return;
    }
    leaveTicks = -1;
    rules = next;
    updatePeers(clusterSet);
    var subscriptions =
        clusterSet.isHost()
            ? ReplicationSubscriptions.ALL
            : ReplicationSubscriptions.of(next.subscriptions(next::isReplicated));
    on(new GossipStateMachine.GarbageRecordsFound(List.of(), this::isGarbage), now, random);
    on(new GossipStateMachine.AclsChanged(peer -> acl(next, peer.cluster())), now, random);
    on(new GossipStateMachine.ClusterSetQuotasChanged(quotas), now, random);
    on(new GossipStateMachine.SubscriptionsChanged(subscriptions), now, random);
    for (var scope : store.scopes()) {
      if (scope.spansClusters()
          && subscriptions.covers(scope)
          && !store.digest(scope).equals(gossip.records().digest(scope))) {
        store.records(scope).forEach(gossip.records()::merge);
      }
    }
    updateNeighbours(now, random);
  }

  /** Returns the scopes that a cluster may read. The host reads all, in order to pass them on. */
  private static RecordReadPermissions acl(ClusterSetRecordAccessRules rules, String cluster) {
    return cluster.equals(rules.clusterSet().host())
        ? RecordReadPermissions.ALL
        : new RecordReadPermissions(false, scope -> rules.clusterMayRead(cluster, scope));
  }

  private void updatePeers(TrustedClusterSetView clusterSet) {
    var next = new TreeMap<RecordSubjectId, Peer>();
    for (var cluster : clusterSet.clusters().values()) {
      if (clusterSet.arePeers(clusterSet.self(), cluster.name())) {
        for (var connector : cluster.connectors()) {
          var id = new RecordSubjectId(cluster.name(), connector.name());
          next.put(
              id,
              new Peer(id, cluster.admission().controlAddress(connector), connector.recordKey()));
        }
      }
    }
    for (var id : neighbours.keySet()) {
      if (!next.containsKey(id)) {
        // The tunnel is about to be removed, so this is the last chance to give the reason.
        var admission = ClusterSetAdmission.subject(clusterSet.host(), id.cluster());
        var host = clusterSet.clusters().get(clusterSet.host());
        for (var writer : host == null ? List.<RecordPublicKey>of() : host.authorities()) {
          sendLast(
              id,
              store.records(
                  new RecordSlotKey(
                      new ReplicationScope.ClusterSet(),
                      RecordType.CLUSTER_ADMISSION,
                      admission,
                      writer)));
        }
      }
    }
    peers = next;
    rejections.keySet().retainAll(clusterSet.clusters().keySet());
    peersByAddress =
        next.values().stream().collect(Collectors.toMap(Peer::controlAddress, peer -> peer));
  }

  private void sendOwnProfile() {
    var profiles = store.records(new ReplicationScope.OfMemberCluster(rules.clusterSet().self()));
    neighbours.keySet().forEach(id -> sendLast(id, profiles));
  }

  /**
   * Sends records regardless of queues and budgets, because no later exchange will repair a loss.
   */
  private void sendLast(RecordSubjectId to, List<SignedRecord> records) {
    for (var record : records) {
      for (int i = 0; i < LAST_RECORD_COPIES; i++) {
        send(to, new GossipMessage.Push(List.of(record.bytes())));
      }
    }
  }

  /** Sets the control addresses of the reachable remote connectors. */
  void setReachable(Set<IpAddress> addresses, Instant now, RandomGenerator random) {
    reachable = addresses;
    updateNeighbours(now, random);
  }

  private void updateNeighbours(Instant now, RandomGenerator random) {
    var live = new TreeMap<RecordSubjectId, GossipStateMachine.NeighbourInfo>();
    peers.forEach((id, peer) -> {
      if (reachable.contains(peer.controlAddress())) {
        live.put(
            id, new GossipStateMachine.NeighbourInfo(id.cluster(), GossipRateLimitTier.CONNECTOR));
      }
    });
    var address = controlAddress(rules.clusterSet(), self.signer().key());
    if (!live.isEmpty() && !Objects.equals(address, boundAddress)) {
      boundAddress = address;
      replica.emit(new ReplicationEffect.BindControlAddress(address));
    }
    if (!live.equals(neighbours)) {
      neighbours = live;
      on(
          new GossipStateMachine.NeighboursChanged(
              rules.clusterSet().self(), GossipRateLimitTier.CONNECTOR, live),
          now,
          random);
    }
  }

  void tick(Instant now, RandomGenerator random) {
    if (leaveTicks > 0) {
      leaveTicks--;
      sendOwnProfile();
    } else {
      on(new GossipStateMachine.Tick(), now, random);
    }
  }

  /** Makes gossip fetch the records again that were rejected earlier. */
  void retryRejected(Instant now, RandomGenerator random) {
    on(new GossipStateMachine.QuotasChanged(_ -> null), now, random);
  }

  void receive(IpAddress from, Bytes bytes, Instant now, RandomGenerator random) {
    var peer = peersByAddress.get(from);
    if (peer == null) {
      reject(
          from,
          GossipRejectionReason.NOT_A_NODE,
          "the source address does not belong to a connector of the host or of a partner");
      return;
    }
    var cluster = peer.id().cluster();
    if (!clusterRates.tryTake(cluster, GossipDatagram.cost(bytes.size()), now)) {
      reject(peer.id(), GossipRejectionReason.RATE, "the sender's cluster exceeded its rate limit");
      return;
    }
    switch (authenticator.open(peer.id(), peer.key(), bytes)) {
      case DatagramAuthenticator.Rejected(var cause, var detail) ->
          reject(peer.id(), cause, detail);
      case DatagramAuthenticator.Authenticated(var id, var message) -> {
        signatureChecks = 0;
        hasRejected = false;
        on(new GossipStateMachine.MessageReceived(id, message), now, random);
        if (hasRejected) {
          clusterRates.penalize(cluster, (long) signatureChecks * GossipDatagram.COST_MIN);
        }
      }
    }
  }

  /**
   * Adds records that the node's store has accepted. A member pushes only its own cluster's
   * records. If every member also pushed the records that it receives from its other connectors,
   * the traffic would grow with the square of the number of clusters.
   */
  void onStored(List<SignedRecord> records, Instant now, RandomGenerator random) {
    var clusterSet = rules.clusterSet();
    var pushed = new ArrayList<SignedRecord>();
    for (var record : records) {
      if (!record.scope().spansClusters()) {
        continue;
      }
      if (clusterSet.isHost() || record.subject().cluster().equals(clusterSet.self())) {
        pushed.add(record);
      } else {
        gossip.records().merge(record);
      }
    }
    if (!pushed.isEmpty()) {
      on(new GossipStateMachine.RecordsPublished(pushed), now, random);
    }
  }

  /** Removes records that the node's store has deleted. */
  void onDeleted(List<SignedRecord> records) {
    records.forEach(gossip.records()::remove);
  }

  /**
   * Finds the records that the node's store has lost to corruption, so that they are fetched again.
   */
  void onCorruption(Set<ReplicationScope> scopes) {
    scopes.forEach(scope ->
        gossip
            .records()
            .matching(scope, entry -> store.entry(scope, entry.slotHash()) == null)
            .forEach(gossip.records()::remove));
  }

  void evictBodies() {
    gossip.records().evictBodies();
  }

  private boolean isStored(SignedRecord record) {
    return store.previewMerge(record) == IndexedRecordSet.MergeResult.ALREADY_KNOWN;
  }

  private boolean isGarbage(SignedRecord record) {
    return !record.scope().spansClusters() || (!isStored(record) && replica.isGarbage(record));
  }

  private void on(GossipStateMachine.Input input, Instant now, RandomGenerator random) {
    for (var effect : gossip.on(input, now, random)) {
      switch (effect) {
        case GossipStateMachine.RecordsStored(var records)
            when input instanceof GossipStateMachine.MessageReceived -> {
          replica.store(records, now, random);
          records.stream().filter(record -> !isStored(record)).forEach(gossip.records()::remove);
        }
        case GossipStateMachine.Send(var to, var message) -> send(to, message);
        case GossipStateMachine.InputRejected(var from, var cause, var detail) ->
            reject(from, cause, detail);
        // Only the node's own store decides what is on disk.
        case GossipStateMachine.RecordsStored _,
            GossipStateMachine.RecordsDropped _,
            GossipStateMachine.CorruptionDetected _,
            GossipStateMachine.OwnVersionConflict _ -> {}
      }
    }
  }

  private void send(RecordSubjectId to, GossipMessage message) {
    var peer = peers.get(to);
    if (peer != null) {
      replica.emit(
          new ReplicationEffect.SendToRemoteCluster(
              peer.controlAddress(), GossipDatagram.seal(self.signer(), peer.key(), message)));
    }
  }

  /** Returns the number of rejections by the sender's cluster and by reason. */
  SortedMap<String, SortedMap<GossipRejectionReason, Long>> rejections() {
    var all = new TreeMap<String, SortedMap<GossipRejectionReason, Long>>();
    rejections.forEach((cluster, counts) -> all.put(cluster, counts.all()));
    return all;
  }

  private void reject(Object from, GossipRejectionReason cause, String detail) {
    if (from instanceof RecordSubjectId sender) {
      rejections.computeIfAbsent(sender.cluster(), _ -> new GossipRejectionCounts()).add(cause, 1);
    }
    hasRejected = true;
    replica.emit(new ReplicationEffect.Rejected(from.toString(), cause, detail));
  }
}
