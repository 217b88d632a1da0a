// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.PodAddresses;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.ratelimit.RecordQuota;
import io.selvedge.replication.gossip.GossipDatagram;
import io.selvedge.replication.gossip.GossipRateLimitTier;
import io.selvedge.replication.gossip.GossipRejectionReason;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.GossipStateMachine;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.policy.TrustedPolicyReader;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.Sha256;
import io.selvedge.replication.record.SignatureVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.replication.service.TrustedServiceReader;
import io.selvedge.replication.trust.ObservedEndpoint;
import io.selvedge.replication.trust.RecordReadPermissions;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.wire.GossipMessage;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The state machine that stores, replicates and publishes a node's records and derives its trusted
 * view. It takes inputs, the time and random numbers, and returns effects. An actor drives it in
 * production, and the simulator drives it in tests.
 *
 * <p>Not thread-safe. The caller must execute effects in order, so that versions are reserved and
 * records are on disk before they are sent. If an effect fails, discard the replica and create a
 * new one from disk.
 */
public final class RecordReplicationStateMachine {
  /** The interval between a node's LAN announcements, in ticks. */
  static final int ANNOUNCE_TICKS = 20;

  private final Identity self;
  private final SignatureVerifier verifier;
  private final ReplicationEffectQueue effects;
  private final GossipStateMachine gossip;
  private final DatagramAuthenticator gate;
  private final LocalRecordPublisher own;
  private final LocalRecordProducer localRecords;
  private final SigningKeyCloneDetector duplicateKeyGuard = new SigningKeyCloneDetector();
  private final AuthorityHandoverDelay handover;
  private final TrustedServiceReader services = new TrustedServiceReader();
  private final LanAnnouncementFilter announcements;
  private final ClusterSetReplicator clusterSet;
  private final TrustedPolicyReader policies;
  private final PodAddressPublisher podAddresses;
  private final Duration tickInterval;

  private final TreeSet<RecordSubjectId> reachable = new TreeSet<>();
  private final TreeSet<ReplicationScope> changed = new TreeSet<>();

  private GossipStateMachine.NeighboursChanged neighbours =
      new GossipStateMachine.NeighboursChanged("", GossipRateLimitTier.EDGE, new TreeMap<>());
  private TrustedFabricView view;
  private List<IpAddress> underlay = List.of();
  private boolean ownRecordsDirty = true;
  private boolean aclsDirty = true;
  private boolean readsAll;
  private Map<RecordSubjectId, ObservedEndpoint> observed = Map.of();

  /** The observed peers whose own addresses have arrived or changed since the last tick. */
  private final Map<RecordSubjectId, ObservedEndpoint> moved = new TreeMap<>();

  private long ticks;
  private boolean fromTrustedSource;

  /**
   * The identity of the local node.
   *
   * @param signer signs with the node's record key
   * @param root the root key, which is the trust anchor of the fabric
   */
  public record Identity(RecordSubjectId subject, Signer signer, RecordPublicKey root) {}

  /**
   * Restores a replica from the records on disk.
   *
   * @param reserved the highest record version that an earlier run of the node reserved with {@link
   *     ReplicationEffect.ReserveVersions}, or (1, 0) on the first run
   */
  public RecordReplicationStateMachine(
      Identity self,
      IndexedRecordSet stored,
      RecordVersion reserved,
      SignatureVerifier verifier,
      GossipSettings settings) {
    this.self = self;
    this.verifier = verifier;
    this.tickInterval = settings.tick();
    this.effects = new ReplicationEffectQueue();
    this.gate = new DatagramAuthenticator(self, settings);
    this.gossip =
        new GossipStateMachine(
            Set.of(self.signer().key()), stored, this::hasValidSignature, settings);
    var above = highest(stored, reserved);
    this.own =
        new LocalRecordPublisher(
            self.signer(),
            new RecordVersionAllocator(
                above, upTo -> effects.add(new ReplicationEffect.ReserveVersions(upTo))));
    this.localRecords = new LocalRecordProducer(own, self.subject());
    this.handover = new AuthorityHandoverDelay(self.subject(), self.root());
    Consumer<String> onMalformed =
        problem ->
            effects.reject(self.subject().toString(), GossipRejectionReason.MALFORMED, problem);
    this.policies = new TrustedPolicyReader(self.subject(), onMalformed);
    this.podAddresses = new PodAddressPublisher(own, self, onMalformed);
    this.announcements = new LanAnnouncementFilter(self.subject(), this::isNew, effects);
    this.clusterSet =
        new ClusterSetReplicator(
            self, stored, own, new ClusterSetAdapter(), effects, verifier, settings);
    this.view =
        TrustedFabricView.of(
            stored.scopes().stream()
                .filter(ReplicationScope::isInView)
                .flatMap(scope -> stored.decodedForView(scope).stream())
                .toList(),
            self.root());
    // An edge knows only its own Communities, and a cloud node replicates those of every edge.
    gossip.setCommunities(
        peer -> view.communitiesOf(view.scopeAcl(peer).all() ? self.subject() : peer));
  }

  /** Returns the node's current trusted view. */
  public TrustedFabricView view() {
    return view;
  }

  /**
   * Returns the view from which the node must derive its plan. It differs from {@link #view} only
   * on a connector whose cluster has just left its cluster set, and which retains its tunnels for
   * {@value ClusterSetGossip#LEAVE_TICKS} ticks in order to announce that.
   */
  public TrustedFabricView viewForPlanning() {
    return clusterSet.viewForPlanning();
  }

  /** Returns the stored records. The caller must not modify them. */
  public IndexedRecordSet records() {
    return gossip.records();
  }

  /** Returns whether this node appears to have the same records as its neighbours. */
  public boolean isInSync() {
    return gossip.isInSync();
  }

  /** Returns whether gossip is idle, in which case the caller may deliver ticks in pairs. */
  public boolean isIdle() {
    return gossip.isIdle();
  }

  /** See {@link GossipStateMachine#pollSoon}. */
  public void pollSoon() {
    gossip.pollSoon();
  }

  /**
   * Returns the number of rejections since startup by reason. Reasons that never occurred are
   * omitted.
   */
  public SortedMap<GossipRejectionReason, Long> rejections() {
    return effects.rejections();
  }

  /** Returns the part of {@link #rejections} that remote connectors caused, by their cluster. */
  public SortedMap<String, SortedMap<GossipRejectionReason, Long>> clusterRejections() {
    return clusterSet.rejections();
  }

  /** Returns whether a message from the neighbour arrived within the given duration. */
  public boolean wasSeenWithin(Duration window, RecordSubjectId neighbour, Instant now) {
    return gossip.wasSeenWithin(window, neighbour, now);
  }

  /**
   * Evicts record bodies from the heap. Call this after all effects have been executed, when all
   * records are on disk.
   */
  public void evictBodies() {
    gossip.records().evictBodies();
    clusterSet.evictBodies();
  }

  /**
   * Provides the records that an earlier run saved for {@link
   * ReplicationEffect.SavePolicySnapshot}. Must be called before any input is processed.
   */
  public void restorePolicySnapshot(List<SignedRecord> saved) {
    policies.restore(saved);
  }

  /**
   * Merges the records received during enrollment and computes the initial view. Must be called
   * before any input is processed.
   */
  public List<ReplicationEffect> start(
      Collection<SignedRecord> enrollment, Instant now, RandomGenerator random) {
    gossip(new GossipStateMachine.SubscriptionsChanged(subscriptions()), now, random);
    gossip(
        new GossipStateMachine.GarbageRecordsFound(
            GarbageRecordFinder.all(records(), view), this::isGarbage),
        now,
        random);
    publish(applicable(enrollment), now, random);
    view = clusterSet.withRemoteEdges(view, now); // the first plan must retain their tunnels
    updateView(now, random);
    return effects.drain();
  }

  /**
   * Omits the Communities and edges in a spare's enrollment that the node has stopped replicating.
   * No peer would update them.
   */
  private Collection<SignedRecord> applicable(Collection<SignedRecord> enrollment) {
    if (view.grant(self.subject()) == null) {
      return enrollment;
    }
    var subscriptions = view.subscriptions(self.subject());
    return enrollment.stream()
        .filter(record -> subscriptions.covers(record.scope()) || !isAboutEdges(record))
        .toList();
  }

  private static boolean isAboutEdges(SignedRecord record) {
    return record.scope() instanceof ReplicationScope.OfCommunity
        || (record.decodePayload() instanceof NodeGrant grant && grant.isEdge());
  }

  /** Processes one input and returns the effects that the caller must execute in order. */
  public List<ReplicationEffect> on(
      ReplicationInputEvent input, Instant now, RandomGenerator random) {
    switch (input) {
      case ReplicationInputEvent.Tick _ -> tick(now, random);
      case ReplicationInputEvent.Datagram(var from, var bytes) -> receive(from, bytes, now, random);
      case ReplicationInputEvent.FellBackToRelay(var peer) ->
          send(peer, new GossipMessage.RelayFallbackNotice());
      case ReplicationInputEvent.QueueOverflowed(var datagrams) ->
          effects.countRejections(GossipRejectionReason.QUEUE_FULL, datagrams);
      case ReplicationInputEvent.AnnouncementReceived(var announcement) ->
          receiveAnnouncement(announcement, now, random);
      case ReplicationInputEvent.ReachablePeersChanged(var peers) -> {
        reachable.clear();
        reachable.addAll(peers);
        updateNeighbours(now, random);
      }
      case ReplicationInputEvent.EndpointsObserved(var peers) -> {
        observed = peers;
        moved.clear();
        write(localRecords.observations(view, records(), peers), now, random);
      }
      case ReplicationInputEvent.UnderlayChanged(var addresses) -> {
        if (!addresses.equals(underlay)) {
          underlay = addresses;
          ownRecordsDirty = true;
        }
        writeOwn(now, random);
      }
      case ReplicationInputEvent.RecordsPublished(var records) -> publish(records, now, random);
      case ReplicationInputEvent.ExportsChanged(var parts) ->
          clusterSet.setExports(parts, now, random);
      case ReplicationInputEvent.RemoteConnectorsChanged(var addresses) ->
          clusterSet.setRemoteConnectors(addresses, now, random);
      case ReplicationInputEvent.RemoteClusterDatagram(var from, var bytes) ->
          clusterSet.receive(from, bytes, now, random);
      case ReplicationInputEvent.LocalRecordChanged(PodAddresses addresses) -> {
        podAddresses.set(addresses);
        writePodAddresses(Duration.ZERO, now, random);
      }
      case ReplicationInputEvent.LocalRecordChanged(var payload) -> {
        localRecords.put(payload);
        ownRecordsDirty = true;
        writeOwn(now, random);
      }
    }
    if (!changed.isEmpty()) {
      updateView(now, random);
    }
    readPolicies(now, random);
    clusterSet.readExports(now, random);
    // Services are not read in start(), because that would delay tunnel setup.
    var served = services.read(records(), view.trust());
    if (served != null) {
      effects.add(new ReplicationEffect.ServicesUpdated(served));
    }
    return effects.drain();
  }

  /**
   * Merges records from a trusted source, such as the node's enrollment. Unlike in gossip, the
   * revocation of an authority takes effect immediately, because such a source must also provide
   * the new authority's records.
   */
  private void publish(Collection<SignedRecord> records, Instant now, RandomGenerator random) {
    fromTrustedSource = true;
    gossip(
        new GossipStateMachine.RecordsPublished(
            records.stream().filter(record -> !record.scope().spansClusters()).toList()),
        now,
        random);
    fromTrustedSource = false;
    clusterSet.addFromTrustedSource(records, now, random);
  }

  private ReplicationSubscriptions subscriptions() {
    var fromView = view.subscriptions(self.subject());
    var scopes = new TreeSet<>(fromView.scopes());
    policies
        .namespaces(records())
        .forEach(name -> scopes.add(new ReplicationScope.OfNamespace(name)));
    return new ReplicationSubscriptions(fromView.all(), scopes, fromView.unlisted());
  }

  private RecordReadPermissions acl(RecordSubjectId node) {
    var granted = view.scopeAcl(node);
    return granted.all() || !readsAll
        ? granted
        : new RecordReadPermissions(
            false,
            scope ->
                granted.covers(scope)
                    && (!(scope instanceof ReplicationScope.OfNamespace(var name))
                        || policies.mayRead(node, name, view)));
  }

  private void updateAcls(Instant now, RandomGenerator random) {
    if (aclsDirty) {
      aclsDirty = false;
      readsAll = view.scopeAcl(self.subject()).all();
      gossip(new GossipStateMachine.AclsChanged(this::acl), now, random);
    }
  }

  private void readPolicies(Instant now, RandomGenerator random) {
    var namespaces = policies.namespaces(records());
    var updated = policies.read(records(), view, !gossip.awaitsPolicies());
    aclsDirty |= updated != null && readsAll;
    updateAcls(now, random);
    if (!namespaces.equals(policies.namespaces(records()))) {
      gossip(new GossipStateMachine.SubscriptionsChanged(subscriptions()), now, random);
    }
    var unsaved = policies.drainUnsaved();
    // Saving comes second, so that its disk write does not delay the enforcement. But if newer
    // records have replaced a part, a crash in between would restore older policies.
    boolean saveFirst = unsaved != null && !unsaved.added().stream().allMatch(this::isStored);
    if (updated != null && !saveFirst) {
      effects.add(new ReplicationEffect.PoliciesUpdated(updated));
    }
    if (unsaved != null) {
      effects.add(new ReplicationEffect.SavePolicySnapshot(unsaved.added(), unsaved.removed()));
    }
    if (updated != null && saveFirst) {
      effects.add(new ReplicationEffect.PoliciesUpdated(updated));
    }
  }

  private boolean isStored(SignedRecord record) {
    return records().records(record.slot()).contains(record);
  }

  private void writePodAddresses(Duration within, Instant now, RandomGenerator random) {
    if (podAddresses.isDue(now, within)
        && !duplicateKeyGuard.isDuplicateDetected()
        && !isRemoved()) {
      write(podAddresses.changes(records()), now, random);
    }
  }

  private boolean isRemoved() {
    return view.isRevoked(self.signer().key())
        || view.gcRules(new ReplicationScope.OfNode(self.subject())).nodeRemoved();
  }

  private void deleteGarbage(List<SignedRecord> garbage, Instant now, RandomGenerator random) {
    if (!garbage.isEmpty()) {
      gossip(new GossipStateMachine.GarbageRecordsFound(garbage, this::isGarbage), now, random);
    }
  }

  /** Connects the replication of the cluster set to this replica's view and gossip. */
  private final class ClusterSetAdapter implements ClusterSetReplicator.ReplicaAccess {
    @Override
    public TrustedFabricView view() {
      return view;
    }

    @Override
    public boolean isNew(SignedRecord record) {
      return RecordReplicationStateMachine.this.isNew(record);
    }

    @Override
    public boolean isGarbage(SignedRecord record) {
      return RecordReplicationStateMachine.this.isGarbage(record);
    }

    @Override
    public boolean maySign() {
      return !duplicateKeyGuard.isDuplicateDetected();
    }

    @Override
    public void gossip(GossipStateMachine.Input input, Instant now, RandomGenerator random) {
      RecordReplicationStateMachine.this.gossip(input, now, random);
    }

    @Override
    public void updateQuotas(Instant now, RandomGenerator random) {
      gossip(
          new GossipStateMachine.QuotasChanged(RecordReplicationStateMachine.this::quota),
          now,
          random);
    }
  }

  @SuppressWarnings("ReferenceEquality") // a view is replaced whenever it changes
  private void tick(Instant now, RandomGenerator random) {
    ticks++;
    announcements.tick();
    if (handover.tick(!reachable.isEmpty())) {
      gossip(new GossipStateMachine.QuotasChanged(this::quota), now, random);
    }
    gossip(new GossipStateMachine.Tick(), now, random);
    switch (duplicateKeyGuard.tick()) {
      case SigningKeyCloneDetector.Wait _ -> {}
      case SigningKeyCloneDetector.Republish(var seen) -> {
        gossip(
            new GossipStateMachine.RecordsPublished(own.supersede(records(), seen)), now, random);
        ownRecordsDirty = true;
        podAddresses.invalidate();
      }
      case SigningKeyCloneDetector.Report(var duplicate) ->
          effects.add(new ReplicationEffect.DuplicateIdentity(duplicate));
    }
    writeOwn(now, random);
    write(localRecords.observations(view, records(), moved), now, random);
    moved.clear();
    writePodAddresses(tickInterval, now, random);
    clusterSet.tick(now, random);
    // Waiting for the tick limits how often another cluster can change this node's plan.
    var before = view;
    view = clusterSet.withRemoteEdges(view, now);
    if (view != before && changed.isEmpty()) {
      effects.add(new ReplicationEffect.ViewUpdated(viewForPlanning()));
    }
    if (ticks % ANNOUNCE_TICKS == 1) {
      announce();
    }
  }

  private void receive(IpAddress from, Bytes bytes, Instant now, RandomGenerator random) {
    switch (gate.admit(view, from, bytes, now)) {
      case DatagramAuthenticator.Rejected(var cause, var detail) ->
          effects.reject(from.toString(), cause, detail);
      case DatagramAuthenticator.Authenticated(var node, GossipMessage.RelayFallbackNotice _) ->
          effects.add(new ReplicationEffect.PeerFellBackToRelay(node));
      case DatagramAuthenticator.Authenticated(var node, var message) -> {
        gossip(new GossipStateMachine.MessageReceived(node, message), now, random);
        if (effects.hasRejected(GossipRejectionReason.RATE)) {
          gate.penalize(view, node, message, this::isNew);
        }
      }
    }
  }

  private void receiveAnnouncement(Bytes announcement, Instant now, RandomGenerator random) {
    var received = announcements.admit(announcement);
    if (received != null) {
      gossip(received, now, random);
    }
  }

  private boolean isNew(SignedRecord record) {
    return switch (records().previewMerge(record)) {
      case ACCEPTED, EQUIVOCATION -> true;
      case ALREADY_KNOWN, SUPERSEDED -> false;
    };
  }

  /** Updates the gossip neighbours if reachability or a grant has changed. */
  private void updateNeighbours(Instant now, RandomGenerator random) {
    var infos = new TreeMap<RecordSubjectId, GossipStateMachine.NeighbourInfo>();
    reachable.forEach(peer -> infos.put(peer, neighbourInfo(peer)));
    var own = neighbourInfo(self.subject());
    if (!infos.equals(neighbours.live()) || own.rateClass() != neighbours.rateClass()) {
      neighbours = new GossipStateMachine.NeighboursChanged(own.site(), own.rateClass(), infos);
      gossip(neighbours, now, random);
    }
  }

  private boolean isNeighbourInfoStale(RecordSubjectId node) {
    var known = neighbours.live().get(node);
    return node.equals(self.subject()) || (known != null && !known.equals(neighbourInfo(node)));
  }

  private GossipStateMachine.NeighbourInfo neighbourInfo(RecordSubjectId node) {
    var grant = view.nodeGrant(node);
    return grant == null
        ? new GossipStateMachine.NeighbourInfo("", GossipRateLimitTier.EDGE)
        : new GossipStateMachine.NeighbourInfo(grant.site(), GossipRateLimitTier.of(grant));
  }

  /** Publishes the node's own records if they may have changed. */
  private void writeOwn(Instant now, RandomGenerator random) {
    if (!ownRecordsDirty) {
      return;
    }
    ownRecordsDirty = false;
    if (isRemoved()) {
      return; // no node would accept the records
    }
    write(localRecords.payloads(records()), now, random);
    if (write(localRecords.endpoint(view, records(), underlay), now, random)) {
      announce();
    }
  }

  private boolean write(List<SignedRecord> records, Instant now, RandomGenerator random) {
    if (records.isEmpty() || duplicateKeyGuard.isDuplicateDetected()) {
      return false;
    }
    gossip(new GossipStateMachine.RecordsPublished(records), now, random);
    return true;
  }

  /**
   * Passes an input to gossip, translates the resulting effects, and tracks the scopes that
   * changed.
   */
  private void gossip(GossipStateMachine.Input input, Instant now, RandomGenerator random) {
    for (var effect : gossip.on(input, now, random)) {
      switch (effect) {
        case GossipStateMachine.RecordsStored(var records) -> {
          effects.add(new ReplicationEffect.Store(records));
          records.forEach(this::markChanged);
          clusterSet.onStored(
              records, input instanceof GossipStateMachine.MessageReceived, now, random);
        }
        case GossipStateMachine.RecordsDropped(var records) -> {
          effects.add(new ReplicationEffect.Delete(records));
          records.forEach(this::markChanged);
          clusterSet.onDeleted(records);
        }
        case GossipStateMachine.CorruptionDetected(var scopes) -> {
          // The node's own records may be among the lost records.
          ownRecordsDirty = true;
          podAddresses.invalidate();
          clusterSet.onCorruption(scopes);
        }
        case GossipStateMachine.Send(var to, var message) -> send(to, message);
        case GossipStateMachine.InputRejected(var from, var cause, var detail) ->
            effects.reject(from.toString(), cause, detail);
        case GossipStateMachine.OwnVersionConflict(_, var version) -> {
          own.raiseAbove(version); // records signed in the meantime must not reuse a
          // version
          duplicateKeyGuard.seen(version);
        }
      }
    }
  }

  private void markChanged(SignedRecord record) {
    // Neither Services nor the records that nodes write about nodes grant any access.
    aclsDirty |=
        !record.type().equals(RecordType.SERVICE_SPEC)
            && !(record.scope() instanceof ReplicationScope.OfNode
                && view.writerOf(record.writer()) != null);
    if (record.type().isPolicy() && !record.scope().spansClusters()) {
      policies.markChanged(record);
      if (record.writer().equals(self.signer().key())) {
        podAddresses.invalidate(); // it may be a record from before the disk was lost
      }
    } else if (record.scope().isServiceShard() || record.type().equals(RecordType.SERVICE_SPEC)) {
      services.markChanged(record);
    } else if (record.scope() instanceof ReplicationScope.OfExports) {
      clusterSet.markExportChanged(record);
    } else if (record.scope().isInView()) {
      changed.add(record.scope());
      if (record.type().equals(RecordType.ENDPOINT)) {
        moved.compute(record.subject(), (peer, _) -> observed.get(peer));
      }
    }
  }

  private void send(RecordSubjectId to, GossipMessage message) {
    var grant = view.nodeGrant(to);
    if (grant != null) {
      var datagram = GossipDatagram.seal(self.signer(), grant.recordKey(), message);
      effects.add(new ReplicationEffect.Send(grant.fabricAddress(), datagram));
    }
  }

  private void announce() {
    var ownScope =
        records()
            .matching(
                new ReplicationScope.OfNode(self.subject()),
                entry -> new RecordType(entry.type()).isInView());
    var announcement = LanAnnouncementCodec.of(ownScope, view);
    if (announcement != null) {
      effects.add(new ReplicationEffect.AnnounceOnLan(announcement));
    }
  }

  /**
   * Recomputes the view from the changed scopes, then updates subscriptions, quotas and ACLs, and
   * deletes garbage records.
   */
  private void updateView(Instant now, RandomGenerator random) {
    clusterSet.update(now, random); // the view that was restored from disk
    var initial = view;
    while (!changed.isEmpty()) {
      var before = view;
      var stored = new TreeMap<ReplicationScope, List<DecodedRecord>>();
      changed.forEach(scope -> stored.put(scope, decodedRecords(scope)));
      changed.clear();
      view = view.update(stored);
      ownRecordsDirty = true;
      gossip(new GossipStateMachine.SubscriptionsChanged(subscriptions()), now, random);
      deleteGarbage(
          GarbageRecordFinder.since(before, stored.keySet(), records(), view), now, random);
      clusterSet.update(now, random);
    }
    gossip(new GossipStateMachine.QuotasChanged(this::quota), now, random);
    updateAcls(now, random);
    if (neighbours.live().isEmpty()
        || view.grants().changedKeys(initial.grants()).stream()
            .anyMatch(this::isNeighbourInfoStale)) {
      updateNeighbours(now, random);
    }
    effects.add(new ReplicationEffect.ViewUpdated(viewForPlanning()));
  }

  /**
   * Returns the decoded records of a scope. If a record has become corrupt on disk, the copy in the
   * current view is used until the record has been fetched again.
   */
  private List<DecodedRecord> decodedRecords(ReplicationScope scope) {
    var decodedRecords = new ArrayList<>(records().decodedForView(scope));
    var lost = records().losses(scope);
    if (!lost.isEmpty()) {
      view.stored(scope).stream()
          .filter(decoded ->
              decoded.header().version().equals(lost.get(Sha256.of(decoded.header().slot())))
                  && !decodedRecords.contains(decoded))
          .forEach(decodedRecords::add);
    }
    return decodedRecords;
  }

  private @Nullable RecordQuota quota(RecordPublicKey writer) {
    if (writer.equals(self.root()) || view.isAuthority(writer)) {
      return RecordQuota.AUTHORITY;
    }
    var node = view.writerOf(writer);
    var grant = view.nodeGrant(node);
    if (grant == null) {
      return null;
    }
    int nodes = view.grants().size();
    return switch (GossipRateLimitTier.of(grant)) {
      case EDGE, AGENT -> RecordQuota.NODE;
      case CONNECTOR ->
          neighbourInfo(self.subject()).isConnectorOrAuthority()
              ? RecordQuota.betweenCloudNodes(nodes)
              : RecordQuota.forCloudNode(nodes);
      case AUTHORITY -> RecordQuota.forCloudNode(nodes);
    };
  }

  /** Returns whether a record is garbage or is a revocation that must be deferred. */
  private boolean isGarbage(SignedRecord record) {
    return view.isGarbage(record)
        || (record.scope().spansClusters() && !clusterSet.accepts(record))
        || (!fromTrustedSource && handover.shouldDefer(record, view, reachable));
  }

  private boolean hasValidSignature(SignedRecord record) {
    return verifier.verify(record);
  }

  /**
   * Returns the higher of the reserved version and the highest stored version, in case the
   * reservation on disk is out of date.
   */
  private RecordVersion highest(IndexedRecordSet stored, RecordVersion reserved) {
    var known = stored.highestVersion(self.signer().key());
    return known == null || known.compareTo(reserved) < 0 ? reserved : known;
  }
}
