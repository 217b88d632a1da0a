// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.PreRestart;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.selvedge.failure.FailureReporter;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.store.FileRecordStore;
import io.selvedge.node.store.RecordVersionReservationFile;
import io.selvedge.node.timer.AdaptiveTicker;
import io.selvedge.paths.CloneDetector;
import io.selvedge.plan.ConnectorRanker;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.KeyedLimiter;
import io.selvedge.replication.gossip.GossipDatagram;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.index.RecordIndexEntry;
import io.selvedge.replication.node.RecordReplicationStateMachine;
import io.selvedge.replication.node.ReplicationEffect;
import io.selvedge.replication.node.ReplicationInputEvent;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.ObservedEndpoint;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.wire.GossipCodec;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The actor that runs {@link RecordReplicationStateMachine}. It passes events to the replica,
 * executes the resulting effects in order (disk writes before network sends), and reports every
 * change of the view. A disk error restarts the actor.
 */
public final class ReplicationActor extends AbstractBehavior<ReplicationActor.Command> {
  private static final Duration UNDERLAY_POLL = Duration.ofSeconds(1);

  /** The interval at which an idle node runs two gossip ticks together. */
  private static final Duration IDLE_TICK = Duration.ofMillis(1_600);

  /** The number of gossip ticks between two status updates. */
  private static final int STATUS_EVERY = 2;

  /**
   * The pause after a tick while datagrams wait, as a multiple of the tick's duration. Ticks start
   * new exchanges, and would otherwise leave no time to finish any.
   */
  private static final int BUSY_TICK_PAUSE_FACTOR = 9;

  /** Ticks also send the batches of records, for which the senders of the datagrams may wait. */
  private static final long MAX_TICK_PAUSE_MILLIS = 900;

  /**
   * The period for which a cloud node is considered reachable after its last message. It allows for
   * the polling interval of an idle node, and for repeated polls on a link with loss.
   */
  private static final Duration REACHABLE_WINDOW = Duration.ofSeconds(40);

  /**
   * The sender key for all LAN announcements. They share one quota, because their senders are not
   * authenticated at this point.
   */
  private static final String LAN = "lan";

  /** The most waiting datagrams whose records share one write to disk. */
  private static final int BATCH = 32;

  private static final Logger LOG = LoggerFactory.getLogger(ReplicationActor.class);
  private final FailureReporter failure =
      new FailureReporter("host-addresses", "restart the node agent");

  /** The messages that the replication actor accepts. */
  public sealed interface Command {}

  /**
   * A gossip datagram received from a fabric address, with its arrival time according to {@link
   * MonotonicClock#nowMillis}.
   */
  private record DatagramReceived(IpAddress from, Bytes datagram, long at) {}

  /**
   * Signals that a queue of gossip datagrams is not empty. The actor's other messages overtake
   * them.
   */
  private record DatagramsQueued(FairQueue<String, DatagramReceived> queue) implements Command {}

  /** A gossip datagram that arrived at this connector's control address. */
  private record RemoteClusterDatagramReceived(IpAddress from, Bytes datagram) {}

  /**
   * Signals that a queue of datagrams from other clusters is not empty. The message refers to the
   * queue because the mailbox outlives a restart of the actor.
   */
  private record RemoteClusterDatagramsQueued(FairQueue<Cidr, RemoteClusterDatagramReceived> queue)
      implements Command {}

  /** An announcement received on the LAN. */
  private record AnnouncementReceived(Bytes announcement) implements Command {}

  /** Adds the records that the authority on this node has published. */
  public record PublishAuthorityRecords(Collection<SignedRecord> records) implements Command {}

  /** Publishes a payload in one of this node's own records. */
  public record PublishLocalRecord(Payload payload) implements Command {}

  /** Sets all Services that this connector exports, by part name. */
  public record PublishExports(TrustedServices parts) implements Command {}

  /** Sets the control addresses of the remote connectors that are currently reachable. */
  public record UpdateRemoteConnectors(Set<IpAddress> reachable) implements Command {}

  /** A request for the stored records that match a filter. */
  public record GetRecords(
      Predicate<RecordIndexEntry> filter, CompletableFuture<List<SignedRecord>> answer)
      implements Command {}

  /** Updates the set of peers that are currently reachable. */
  public record UpdateReachablePeers(SortedSet<RecordSubjectId> peers) implements Command {}

  /** Updates the public endpoints from which a connector sees its peers connect, by peer. */
  public record EndpointsObserved(SortedMap<RecordSubjectId, ObservedEndpoint> peers)
      implements Command {
    public EndpointsObserved {
      peers = new TreeMap<>(peers);
    }
  }

  /**
   * Signals that this node has stopped using its direct path to a peer and has fallen back to the
   * relay.
   */
  public record FellBackToRelay(RecordSubjectId peer) implements Command {}

  /** Signals that the host has the node's fabric address, so the gossip socket can be bound. */
  public record AddressAssigned(IpAddress address) implements Command {}

  private record DebounceElapsed() implements Command {}

  private record GossipTick() implements Command {}

  private record ScanUnderlay() implements Command {}

  private final TimerScheduler<Command> timers;
  private final AdaptiveTicker<Command> gossipTicker;
  private final AdaptiveTicker<Command> scanTicker;
  private final FabricViewUpdateDebouncer debouncer = new FabricViewUpdateDebouncer();
  private final NodeSettings settings;
  private final RecordSubjectId self;
  private final FileRecordStore file;
  private final FileRecordStore policySnapshot;
  private final RecordVersionReservationFile versions;
  private final NodeStatusRegistry statusRegistry;
  private final HostAddressRescanSchedule scans;
  private final Consumer<NodeAgentInputEvent> core;
  private final BiConsumer<String, String> onRejected;
  private final InstantSource clock = MonotonicClock.CLOCK;
  private final RandomGenerator random = new SplittableRandom();
  private final UnderlayAddressReader underlay;
  private final RecordReplicationStateMachine replica;
  private final LanAnnouncer lan;
  private final MailboxQuota<IpAddress> datagrams = new MailboxQuota<>();
  private final MailboxQuota<String> announcements = new MailboxQuota<>();

  /** The mailbox quota for remote clusters, by control CIDR. Local gossip has its own quota. */
  private final MailboxQuota<Cidr> remoteDatagrams = new MailboxQuota<>();

  private final GossipTrafficCounters traffic = new GossipTrafficCounters();
  private @Nullable GossipSocket socket;
  private @Nullable GossipSocket controlSocket;
  private int ticks;
  private long busyTickDueAt = Long.MIN_VALUE;

  /** The result of {@link #cloudContacts()}, or null if the view has changed since. */
  private @Nullable List<RecordSubjectId> cloudContacts;

  private ReplicationActor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      FileRecordStore file,
      FileRecordStore policySnapshot,
      NodeSettings settings,
      NodeIdentity identity,
      NodeStatusRegistry statusRegistry,
      LongSupplier changes,
      Consumer<NodeAgentInputEvent> core,
      BiConsumer<String, String> onRejected)
      throws IOException {
    super(context);
    this.timers = timers;
    this.settings = settings;
    this.statusRegistry = statusRegistry;
    this.scans = new HostAddressRescanSchedule(changes);
    this.core = core;
    this.onRejected = onRejected;
    this.self = identity.subject();
    this.file = file;
    this.policySnapshot = policySnapshot;
    this.versions = RecordVersionReservationFile.open(settings.dataDir().resolve("sequence"));
    statusRegistry.registerQueue("gossip", datagrams::backlog);
    statusRegistry.registerQueue("lan", announcements::backlog);
    var actor = context.getSelf();
    var replays = new LanAnnouncementReplayCache();
    this.lan =
        new LanAnnouncer(
            settings,
            identity,
            announcement -> {
              var now = clock.instant();
              if (!replays.contains(announcement, now)
                  && announcements.tryAcquire(LAN, announcement.size())) {
                replays.add(announcement, now);
                actor.tell(new AnnouncementReceived(announcement));
              }
            });
    this.underlay = UnderlayAddressReader.of(settings);
    this.replica =
        new RecordReplicationStateMachine(
            new RecordReplicationStateMachine.Identity(self, identity.signer(), identity.root()),
            loadRecords(file),
            versions.reserved(),
            new RecordVerifier(),
            GossipSettings.DEFAULT);
    replica.restorePolicySnapshot(policySnapshot.load().records());
    gossipTicker =
        new AdaptiveTicker<>(
            context, timers, new GossipTick(), GossipSettings.DEFAULT.tick(), IDLE_TICK);
    scanTicker =
        new AdaptiveTicker<>(
            context, timers, new ScanUnderlay(), UNDERLAY_POLL, HostAddressRescanSchedule.INTERVAL);
    statusRegistry.onChange("replication", scanTicker::wake);
    actor.tell(new ScanUnderlay());
    try {
      core.accept(
          new NodeAgentInputEvent.HostNetworkChanged(
              underlay.prefixes())); // Report the host's network before the first
      // view, so that the first plan already takes the
      // local prefixes into account.
    } catch (IOException unreadable) {
      LOG.debug("failed to read the host's network; will retry", unreadable);
    }
    perform(replica.start(identity.records(), clock.instant(), random));
  }

  /**
   * Creates the actor's behavior, which starts from the records on disk and the records in the
   * enrollment directory.
   *
   * @param changes a counter that increases whenever the host's interfaces, addresses or routes may
   *     have changed
   * @param core receives each new view, and the host's network after each scan
   * @param onRejected receives the sender and the reason for each rejected message; must not block
   */
  public static Behavior<Command> create(
      NodeSettings settings,
      NodeIdentity identity,
      NodeStatusRegistry statusRegistry,
      LongSupplier changes,
      Consumer<NodeAgentInputEvent> core,
      BiConsumer<String, String> onRejected) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> {
          var file =
              FileRecordStore.open(
                  settings.dataDir().resolve("records"), new SecureRandom(), new RecordVerifier());
          FileRecordStore policySnapshot = null;
          try {
            policySnapshot =
                FileRecordStore.open(
                    settings.dataDir().resolve("policy-snapshot"),
                    new SecureRandom(),
                    new RecordVerifier());
            return new ReplicationActor(
                context,
                timers,
                file,
                policySnapshot,
                settings,
                identity,
                statusRegistry,
                changes,
                core,
                onRejected);
          } catch (IOException | RuntimeException failed) {
            file.close(); // otherwise the next start would find the file locked
            if (policySnapshot != null) {
              policySnapshot.close();
            }
            throw failed;
          }
        }));
  }

  /**
   * Loads the stored records from disk. Their bodies are evicted from memory after the first input
   * has been processed, and are then read from disk on demand.
   */
  private static IndexedRecordSet loadRecords(FileRecordStore file) {
    var loaded = file.load();
    if (loaded.report().damaged()) {
      LOG.warn(
          "corrupt records were found on disk and may be missing until"
              + " gossip fetches them again; backup copies: {}",
          loaded.report().backups());
    }
    var records = new IndexedRecordSet(file);
    loaded.records().forEach(records::merge);
    return records;
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(DatagramsQueued.class, queued -> onDatagrams(queued.queue().take(BATCH)))
        .onMessage(AnnouncementReceived.class, this::onAnnouncement)
        .onMessage(GossipTick.class, _ -> onTick())
        .onMessage(DebounceElapsed.class, _ -> publishView(replica.viewForPlanning()))
        .onMessage(
            PublishAuthorityRecords.class,
            publish -> handle(new ReplicationInputEvent.RecordsPublished(publish.records())))
        .onMessage(
            PublishLocalRecord.class,
            own -> handle(new ReplicationInputEvent.LocalRecordChanged(own.payload())))
        .onMessage(
            RemoteClusterDatagramsQueued.class,
            queued -> onRemoteDatagram(queued.queue().take(1).getFirst()))
        .onMessage(
            PublishExports.class,
            exports -> handle(new ReplicationInputEvent.ExportsChanged(exports.parts())))
        .onMessage(
            UpdateRemoteConnectors.class,
            remote -> handle(new ReplicationInputEvent.RemoteConnectorsChanged(remote.reachable())))
        .onMessage(GetRecords.class, this::onGetRecords)
        .onMessage(
            UpdateReachablePeers.class,
            reach -> handle(new ReplicationInputEvent.ReachablePeersChanged(reach.peers())))
        .onMessage(
            EndpointsObserved.class,
            seen -> handle(new ReplicationInputEvent.EndpointsObserved(seen.peers())))
        .onMessage(
            FellBackToRelay.class,
            left -> handle(new ReplicationInputEvent.FellBackToRelay(left.peer())))
        .onMessage(AddressAssigned.class, this::onAddressAssigned)
        .onMessage(ScanUnderlay.class, _ -> onUnderlay())
        .onSignal(PreRestart.class, _ -> release())
        .onSignal(PostStop.class, _ -> release())
        .build();
  }

  private Behavior<Command> onGetRecords(GetRecords request) {
    request.answer().complete(replica.records().matching(request.filter()));
    return this;
  }

  private Behavior<Command> onAddressAssigned(AddressAssigned assigned) {
    if (socket == null) {
      var actor = getContext().getSelf();
      // Rate-limit on the socket's thread, so that a flood does not even wake this actor.
      var rates = new KeyedLimiter<IpAddress>(GossipSettings.DEFAULT.receiveRate());
      // All senders share one key, so that datagrams stay in the order of their arrival.
      var queue =
          new FairQueue<String, DatagramReceived>(each -> actor.tell(new DatagramsQueued(each)));
      socket =
          GossipSocket.open(
              assigned.address(),
              settings.controlPort(),
              "gossip",
              (from, datagram) -> {
                var now = clock.instant();
                int cost = GossipDatagram.cost(datagram.size());
                if (!statusRegistry.floodDetector().admitGossip(from, now)
                    || !rates.tryTake(from, cost, now)) {
                  datagrams.shed();
                } else if (datagrams.tryAcquire(from, datagram.size())) {
                  queue.add("", new DatagramReceived(from, datagram, MonotonicClock.nowMillis()));
                }
              },
              statusRegistry.problems());
    }
    return this;
  }

  private Behavior<Command> onDatagrams(List<DatagramReceived> batch) throws IOException {
    var effects = new ArrayList<ReplicationEffect>();
    batch.forEach(in -> datagrams.release(in.from(), in.datagram().size()));
    for (var in : batch) {
      traffic.received(in.datagram());
      if (!datagrams.isTooLate(
          Duration.ofMillis(MonotonicClock.nowMillis() - in.at()),
          () -> GossipCodec.looksLikeSummary(GossipDatagram.body(in.datagram())))) {
        var input = new ReplicationInputEvent.Datagram(in.from(), in.datagram());
        effects.addAll(replica.on(input, clock.instant(), random));
      }
    }
    return execute(ReplicationEffect.withJoinedStores(effects));
  }

  /** Replaces the socket for gossip between clusters, which is used for nothing but gossip. */
  private void bindControlAddress(@Nullable IpAddress address) throws IOException {
    if (controlSocket != null) {
      controlSocket.close();
      controlSocket = null;
    }
    if (address == null) {
      return;
    }
    var actor = getContext().getSelf();
    // Rate-limit on the socket's thread, so that a flood does not even wake this actor.
    var rates = new KeyedLimiter<Cidr>(FloodLimits.CLUSTER_GOSSIP_BYTES);
    var queue =
        new FairQueue<Cidr, RemoteClusterDatagramReceived>(
            each -> actor.tell(new RemoteClusterDatagramsQueued(each)));
    controlSocket =
        GossipSocket.open(
            address,
            settings.controlPort(),
            "cluster-gossip",
            (from, datagram) -> {
              var cluster = controlCidrOf(from);
              if (!ClusterSetAdmission.CONTROL_RANGE.contains(from)
                  || !rates.tryTake(
                      cluster, GossipDatagram.cost(datagram.size()), clock.instant())) {
                remoteDatagrams.shed();
              } else if (remoteDatagrams.tryAcquire(cluster, datagram.size())) {
                queue.add(cluster, new RemoteClusterDatagramReceived(from, datagram));
              }
            },
            statusRegistry.problems());
  }

  private static Cidr controlCidrOf(IpAddress address) {
    return Cidr.of(address, ClusterSetAdmission.CONTROL_LENGTH);
  }

  private Behavior<Command> onRemoteDatagram(RemoteClusterDatagramReceived in) throws IOException {
    remoteDatagrams.release(controlCidrOf(in.from()), in.datagram().size());
    traffic.received(in.datagram());
    return handle(new ReplicationInputEvent.RemoteClusterDatagram(in.from(), in.datagram()));
  }

  private Behavior<Command> onAnnouncement(AnnouncementReceived received) throws IOException {
    announcements.release(LAN, received.announcement().size());
    return handle(new ReplicationInputEvent.AnnouncementReceived(received.announcement()));
  }

  private Behavior<Command> onTick() throws IOException {
    statusRegistry.heartbeats().beat("fabric");
    long start = MonotonicClock.nowMillis();
    if (start < busyTickDueAt && datagrams.backlog().isLong()) {
      return this;
    }
    int overrun =
        datagrams.takeOverrun() + announcements.takeOverrun() + remoteDatagrams.takeOverrun();
    if (overrun > 0) {
      handle(new ReplicationInputEvent.QueueOverflowed(overrun));
    }
    if (statusRegistry.gossipRequested().getAndSet(false)) {
      replica.pollSoon();
    }
    for (int due = gossipTicker.isSlow() ? 2 : 1; due > 0; due--) {
      handle(new ReplicationInputEvent.Tick());
      if (++ticks % STATUS_EVERY == 0) {
        publishStatus();
      }
    }
    long end = MonotonicClock.nowMillis();
    busyTickDueAt = end + Math.min(BUSY_TICK_PAUSE_FACTOR * (end - start), MAX_TICK_PAUSE_MILLIS);
    // Gossip between clusters has its own schedule.
    gossipTicker.endTick(replica.isIdle() && controlSocket == null);
    return this;
  }

  private Behavior<Command> onUnderlay() throws IOException {
    if (scans.isDue(MonotonicClock.nowMillis())) {
      scanUnderlay();
    }
    scanTicker.endTick(scans.isUpToDate());
    return this;
  }

  private void scanUnderlay() throws IOException {
    lan.refresh();
    List<IpAddress> addresses;
    try {
      addresses = underlay.addresses();
      core.accept(new NodeAgentInputEvent.HostNetworkChanged(underlay.prefixes()));
    } catch (IOException unreadable) {
      scans.failed();
      failure.retrying("failed to read the host's addresses", unreadable);
      return;
    }
    failure.clear();
    handle(new ReplicationInputEvent.UnderlayChanged(addresses));
  }

  private Behavior<Command> handle(ReplicationInputEvent input) throws IOException {
    if (input instanceof ReplicationInputEvent.LocalRecordChanged) {
      gossipTicker.wake();
    }
    return execute(replica.on(input, clock.instant(), random));
  }

  private Behavior<Command> execute(List<ReplicationEffect> effects) throws IOException {
    try {
      perform(effects);
      // Evict record bodies from memory only after an input, not at startup, because the
      // first input reads all service records.
      replica.evictBodies();
      file.compactIfNeeded();
      policySnapshot.compactIfNeeded();
      if (!replica.isIdle()) {
        gossipTicker.wake();
      }
    } catch (IOException full) {
      statusRegistry
          .problems()
          .set(
              "records",
              Problem.error(
                  "failed to write records to disk: " + full.getMessage(),
                  "make the data directory writable"));
      throw full;
    }
    return this;
  }

  private void perform(List<ReplicationEffect> effects) throws IOException {
    for (var effect : effects) {
      switch (effect) {
        case ReplicationEffect.ReserveVersions(var upTo) -> versions.reserve(upTo);
        case ReplicationEffect.Store(var records) -> {
          file.append(records);
          debouncer.stored(
              records.stream().map(SignedRecord::type).toList(), MonotonicClock.nowMillis());
          statusRegistry.problems().clear("records");
        }
        case ReplicationEffect.Delete(var records) -> file.drop(records);
        case ReplicationEffect.Send(var to, var datagram) -> send(socket, to, datagram);
        case ReplicationEffect.SendToRemoteCluster(var to, var datagram) ->
            send(controlSocket, to, datagram);
        case ReplicationEffect.BindControlAddress(var address) -> bindControlAddress(address);
        case ReplicationEffect.AnnounceOnLan(var announcement) -> lan.announce(announcement);
        case ReplicationEffect.ViewUpdated(var view) -> onViewChanged(view);
        case ReplicationEffect.SavePolicySnapshot(var added, var removed) -> {
          policySnapshot.append(added);
          policySnapshot.delete(removed);
        }
        case ReplicationEffect.PoliciesUpdated(var policies) ->
            core.accept(new NodeAgentInputEvent.PoliciesUpdated(policies));
        case ReplicationEffect.ServicesUpdated(var services) ->
            core.accept(new NodeAgentInputEvent.ServicesUpdated(services));
        case ReplicationEffect.ExportsUpdated(var exports) ->
            core.accept(new NodeAgentInputEvent.ExportsUpdated(exports));
        case ReplicationEffect.PeerFellBackToRelay(var peer) ->
            core.accept(new NodeAgentInputEvent.PeerFellBackToRelay(peer));
        case ReplicationEffect.Rejected(var from, var cause, var detail) -> {
          LOG.atDebug()
              .addKeyValue("from", from)
              .log("rejected gossip message, {}: {}", cause, detail);
          onRejected.accept(from, cause + ": " + detail);
        }
        case ReplicationEffect.DuplicateIdentity(var present) ->
            statusRegistry
                .problems()
                .set(
                    CloneDetector.CODE,
                    present
                        ? Problem.error(
                            "another host uses the keys of this node", CloneDetector.FIX)
                        : null);
      }
    }
  }

  private void onViewChanged(TrustedFabricView view) {
    cloudContacts = null;
    var delay = debouncer.delay(view.grants().size(), MonotonicClock.nowMillis());
    if (delay.isZero()) {
      publishView(view);
    } else if (!timers.isTimerActive(DebounceElapsed.class)) {
      timers.startSingleTimer(DebounceElapsed.class, new DebounceElapsed(), delay);
    }
  }

  private Behavior<Command> publishView(TrustedFabricView view) {
    timers.cancel(DebounceElapsed.class);
    debouncer.published(MonotonicClock.nowMillis());
    core.accept(new NodeAgentInputEvent.ViewUpdated(view));
    lan.updateView(view);
    publishStatus();
    return this;
  }

  private void send(@Nullable GossipSocket through, IpAddress to, Bytes datagram) {
    if (through != null) {
      through.send(to, datagram);
      traffic.sent(datagram);
    }
  }

  private Behavior<Command> release() throws IOException {
    if (socket != null) {
      socket.close();
    }
    bindControlAddress(null);
    lan.close();
    file.close();
    policySnapshot.close();
    return this;
  }

  private boolean isCloudReachable(Instant now) {
    if (cloudContacts == null) {
      cloudContacts = cloudContacts();
    }
    return cloudContacts.stream()
        .anyMatch(each -> replica.wasSeenWithin(REACHABLE_WINDOW, each, now));
  }

  /**
   * Returns the nodes whose gossip shows that the cloud is reachable: those that run the authority.
   * If no connector runs it, only connectors exchange gossip with those nodes, so the other nodes
   * rely on the connectors.
   */
  private List<RecordSubjectId> cloudContacts() {
    var grants = replica.view().cloudGrants();
    var own = grants.get(self);
    boolean relayed =
        (own == null || !own.payload().isConnectorOrAuthority())
            && ConnectorRanker.forReaching(self, replica.view()).stream()
                .map(grants::get)
                .noneMatch(grant -> grant != null && grant.payload().hasAuthority());
    return grants.entrySet().stream()
        .filter(grant ->
            relayed
                ? grant.getValue().payload().isConnectorOrAuthority()
                : grant.getValue().payload().hasAuthority())
        .map(grant -> grant.getKey())
        .toList();
  }

  private void publishStatus() {
    var records = replica.records();
    var grant = replica.view().nodeGrant(self);
    boolean endpoint = replica.view().endpoint(self) != null;
    // The only node of a fabric has no neighbour that could confirm its records.
    boolean alone =
        grant != null
            && grant.roles().contains(NodeRole.CLOUD)
            && replica.view().grants().size() == 1;
    statusRegistry.publish(
        new NodeStatusRegistry.RemoteClusterRejections(replica.clusterRejections()));
    statusRegistry.publish(
        new NodeStatusRegistry.ReplicationStatus(
            grant,
            records.digests(),
            endpoint && (alone || replica.isInSync()),
            isCloudReachable(clock.instant()),
            replica.rejections(),
            traffic.snapshot(records)));
  }
}
