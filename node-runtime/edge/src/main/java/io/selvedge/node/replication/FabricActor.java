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
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordKey;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.node.core.NodeInput;
import io.selvedge.node.settings.Identity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.SteadyClock;
import io.selvedge.node.store.RecordFile;
import io.selvedge.node.store.SequenceFile;
import io.selvedge.ratelimit.KeyedLimiter;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.SignedDatagram;
import io.selvedge.replication.index.RecordSet;
import io.selvedge.replication.node.FabricEffect;
import io.selvedge.replication.node.FabricInput;
import io.selvedge.replication.node.RecordReplica;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ObservedEndpoint;
import io.selvedge.replication.trust.View;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The actor that runs {@link RecordReplica}. It passes events to the replica, executes the resulting effects in order (disk writes before network sends), and reports every change of the view. A disk error restarts the actor.
 */
public final class FabricActor extends AbstractBehavior<FabricActor.Command> {
    private static final Duration UNDERLAY_POLL = Duration.ofSeconds(1);

    /**
     * The number of gossip ticks between two status updates.
     */
    private static final int STATUS_EVERY = 2;

    /**
     * The period for which a cloud node is considered reachable after its last message. It is long enough for a connector's random choice of neighbors to include this node.
     */
    private static final Duration LATELY = Duration.ofSeconds(30);

    /**
     * The sender key for all LAN announcements. They share one quota, because their senders are not authenticated at this point.
     */
    private static final String LAN = "lan";

    private static final Logger LOG = LoggerFactory.getLogger(FabricActor.class);

/**
     * The messages that the replication actor accepts.
     */
    public sealed interface Command {}

    /**
     * A gossip datagram received from a fabric address, with its arrival time according to {@link #millis}.
     */
    record Incoming(IpAddress from, Bytes datagram, long at) implements Command {}

    /**
     * An announcement received on the LAN.
     */
    private record Overheard(Bytes announcement) implements Command {}

    /**
     * Adds the records that the authority on this node has published.
     */
    public record Publish(Collection<SignedRecord> records) implements Command {}

    /**
     * Publishes a payload in one of this node's own records.
     */
    public record Say(Payload payload) implements Command {}

    /**
     * A request for all stored records that were signed with the given key.
     */
    public record Give(RecordKey writer, CompletableFuture<List<SignedRecord>> answer)
            implements Command {}

    /**
     * Updates the set of peers that are currently reachable.
     */
    public record Reach(SortedSet<Subject> peers) implements Command {}

    /**
     * Updates the public endpoints from which a connector sees its peers connect, by peer.
     */
    public record Sighted(SortedMap<Subject, ObservedEndpoint> peers) implements Command {
        public Sighted {
            peers = new TreeMap<>(peers);
        }
    }

    /**
     * Signals that this node has stopped using its direct path to a peer and has fallen back to the relay.
     */
    public record Detoured(Subject peer) implements Command {}

    /**
     * Signals that the host has the node's fabric address, so the gossip socket can be bound.
     */
    public record Bindable(IpAddress address) implements Command {}

    private record Gathered() implements Command {}

    private record GossipTick() implements Command {}

    private record LookAtUnderlay() implements Command {}

    private final TimerScheduler<Command> timers;
    private final ViewDebouncer pace = new ViewDebouncer();
    private final NodeSettings settings;
    private final Subject self;
    private final RecordFile file;
    private final SequenceFile versions;
    private final StatusRegistry board;
    private final AddressScanSchedule looks;
    private final Consumer<NodeInput> core;
    private final BiConsumer<String, String> refused;
    private final InstantSource clock = SteadyClock.CLOCK;
    private final RandomGenerator random = new SplittableRandom();
    private final UnderlayAddresses underlay;
    private final RecordReplica node;
    private final Lan lan;
    private final MailboxQuota<IpAddress> datagrams = new MailboxQuota<>();
    private final MailboxQuota<String> announcements = new MailboxQuota<>();
    private final GossipTraffic traffic = new GossipTraffic();
    private @Nullable GossipSocket socket;
    private SortedMap<Scope, String> digests = new TreeMap<>();
    private long digested = -1;
    private int ticks;

    private FabricActor(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            RecordFile file,
            NodeSettings settings,
            Identity identity,
            StatusRegistry board,
            LongSupplier changes,
            Consumer<NodeInput> core,
            BiConsumer<String, String> refused)
            throws IOException {
        super(context);
        this.timers = timers;
        this.settings = settings;
        this.board = board;
        this.looks = new AddressScanSchedule(changes);
        this.core = core;
        this.refused = refused;
        this.self = identity.subject();
        this.file = file;
        this.versions = SequenceFile.open(settings.dataDir().resolve("sequence"));
        board.watch("gossip", datagrams::backlog);
        board.watch("lan", announcements::backlog);
        var actor = context.getSelf();
        var echoes = new ReplayCache();
        this.lan =
                new Lan(
                        settings,
                        identity,
                        announcement -> {
                            var now = clock.instant();
                            if (!echoes.hold(announcement, now)
                                    && announcements.enter(LAN, announcement.size())) {
                                echoes.add(announcement, now);
                                actor.tell(new Overheard(announcement));
                            }
                        });
        this.underlay = UnderlayAddresses.besides(settings);
        this.node =
                new RecordReplica(
                        new RecordReplica.Self(self, identity.signer(), identity.root()),
                        held(file),
                        versions.reserved(),
                        new RecordVerifier(),
                        GossipSettings.DEFAULT);
        timers.startTimerWithFixedDelay(new GossipTick(), GossipSettings.DEFAULT.tick());
        timers.startTimerWithFixedDelay(new LookAtUnderlay(), Duration.ZERO, UNDERLAY_POLL);
        try {
            core.accept(
                    new NodeInput.Surrounded(
                            underlay.prefixes())); // Report the host's network before the first
                                                   // view, so that the first plan is already
                                                   // correct.
        } catch (IOException inFlux) {
            LOG.atDebug().setCause(inFlux).log("failed to read the host's network; will retry");
        }
        perform(node.start(identity.records(), clock.instant(), random));
    }

    /**
     * Creates the actor's behavior, which starts from the records on disk and the records in the enrollment directory.
     * @param changes a counter that increases whenever the host's interfaces, addresses or routes may have changed
     * @param core receives each new view, and the host's network after each scan
     * @param refused receives the sender and the reason for each rejected message; must not block
     */
    public static Behavior<Command> create(
            NodeSettings settings,
            Identity identity,
            StatusRegistry board,
            LongSupplier changes,
            Consumer<NodeInput> core,
            BiConsumer<String, String> refused) {
        return Behaviors.setup(context ->
                Behaviors.withTimers(timers -> {
                    var file =
                            RecordFile.open(
                                    settings.dataDir().resolve("records"),
                                    new SecureRandom(),
                                    new RecordVerifier());
                    try {
                        return new FabricActor(
                                context, timers, file, settings, identity, board, changes, core,
                                refused);
                    } catch (IOException | RuntimeException failed) {
                        file.close(); // otherwise the next start would find the file locked
                        throw failed;
                    }
                }));
    }

    /**
     * Loads the stored records. Once the replica has settled, the record bodies are only on disk and no longer in memory.
     */
    private static RecordSet held(RecordFile file) {
        var loaded = file.load();
        if (loaded.found().damaged()) {
            LOG.warn(
                    "corrupt records were found on disk and may be missing until" + " gossip fetches them again; backup copies: {}",
                    loaded.found().keptAside());
        }
        var held = new RecordSet(file);
        loaded.records().forEach(held::merge);
        return held;
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Incoming.class, this::onDatagram)
                .onMessage(Overheard.class, this::onAnnouncement)
                .onMessage(GossipTick.class, _ -> onTick())
                .onMessage(Gathered.class, _ -> tell(node.view()))
                .onMessage(
                        Publish.class,
                        publish -> turn(new FabricInput.Published(publish.records())))
                .onMessage(Say.class, say -> turn(new FabricInput.Said(say.payload())))
                .onMessage(Give.class, this::onGive)
                .onMessage(Reach.class, reach -> turn(new FabricInput.Reached(reach.peers())))
                .onMessage(Sighted.class, seen -> turn(new FabricInput.Sighted(seen.peers())))
                .onMessage(Detoured.class, left -> turn(new FabricInput.Detoured(left.peer())))
                .onMessage(Bindable.class, this::onBindable)
                .onMessage(LookAtUnderlay.class, _ -> onUnderlay())
                .onSignal(PreRestart.class, _ -> release())
                .onSignal(PostStop.class, _ -> release())
                .build();
    }

    private Behavior<Command> onGive(Give give) {
        give.answer().complete(node.records().recordsOf(give.writer()));
        return this;
    }

    private Behavior<Command> onBindable(Bindable bindable) {
        if (socket == null) {
            var actor = getContext().getSelf();
            // Rate-limit on the socket's thread, so that a flood does not even wake this actor.
            var rates = new KeyedLimiter<IpAddress>(GossipSettings.DEFAULT.receiveRate());
            socket =
                    GossipSocket.open(
                            bindable.address(),
                            settings.controlPort(),
                            "gossip",
                            (from, datagram) -> {
                                var now = clock.instant();
                                int cost = SignedDatagram.cost(datagram.size());
                                if (!board.talkers().gossiped(from, now)
                                        || !rates.tryTake(from, cost, now)) {
                                    datagrams.shed();
                                } else if (datagrams.enter(from, datagram.size())) {
                                    actor.tell(
                                            new Incoming(from, datagram, SteadyClock.nowMillis()));
                                }
                            },
                            board.faults());
        }
        return this;
    }

    private Behavior<Command> onDatagram(Incoming in) throws IOException {
        datagrams.leave(in.from(), in.datagram().size());
        traffic.received(in.datagram());
        if (datagrams.isTooLate(
                Duration.ofMillis(SteadyClock.nowMillis() - in.at()),
                () -> SignedDatagram.seemsToOpen(in.datagram()))) {
            return this;
        }
        return turn(new FabricInput.Datagram(in.from(), in.datagram()));
    }

    private Behavior<Command> onAnnouncement(Overheard heard) throws IOException {
        announcements.leave(LAN, heard.announcement().size());
        return turn(new FabricInput.Overheard(heard.announcement()));
    }

    private Behavior<Command> onTick() throws IOException {
        int overrun = datagrams.takeOverrun() + announcements.takeOverrun();
        if (overrun > 0) {
            turn(new FabricInput.Overrun(overrun));
        }
        turn(new FabricInput.Tick());
        board.heartbeats().beat("fabric");
        if (++ticks % STATUS_EVERY == 0) {
            leaveStatus();
        }
        return this;
    }

    private Behavior<Command> onUnderlay() throws IOException {
        if (!looks.isDue()) {
            return this;
        }
        lan.look();
        List<IpAddress> addresses;
        try {
            addresses = underlay.now();
            core.accept(new NodeInput.Surrounded(underlay.prefixes()));
        } catch (IOException inFlux) {
            looks.failed();
            LOG.atDebug().setCause(inFlux).log("failed to read the underlay addresses; will retry");
            return this;
        }
        return turn(new FabricInput.Underlay(addresses));
    }

    private Behavior<Command> turn(FabricInput input) throws IOException {
        try {
            perform(node.on(input, clock.instant(), random));
            // Not called at startup, so that the record bodies are still in memory for the first
            // input, which reads all services.
            node.settle();
        } catch (IOException full) {
            board.faults()
                    .say("records", "failed to write records to disk; free up disk space: " + full.getMessage());
            throw full;
        }
        return this;
    }

    private void perform(List<FabricEffect> effects) throws IOException {
        for (var effect : effects) {
            switch (effect) {
                case FabricEffect.Reserve(var upTo) -> versions.reserve(upTo);
                case FabricEffect.Store(var records) -> {
                    file.append(records);
                    pace.stored(records.size(), SteadyClock.nowMillis());
                    board.faults().clear("records");
                }
                case FabricEffect.Forget(var records) -> file.drop(records);
                case FabricEffect.Send(var to, var datagram) -> send(to, datagram);
                case FabricEffect.Announce(var announcement) -> lan.announce(announcement);
                case FabricEffect.Believe(var view) -> believe(view);
                case FabricEffect.Serve(var services) ->
                        core.accept(new NodeInput.Served(services));
                case FabricEffect.DetourHeard(var peer) ->
                        core.accept(new NodeInput.DetourHeard(peer));
                case FabricEffect.Refused(var from, var cause, var detail) -> {
                    LOG.atDebug().addKeyValue("from", from).log("rejected gossip message, {}: {}", cause, detail);
                    refused.accept(from, cause + ": " + detail);
                }
                case FabricEffect.DuplicateIdentity(var seen) ->
                        LOG.error(
                                "duplicate identity: another node signs records" + " with this node's key (last version {}); stop that" + " node, or enroll one of the two nodes again",
                                seen);
            }
        }
    }

    private void believe(View view) {
        var pause = pace.pause(view.grants().size(), SteadyClock.nowMillis());
        if (pause.isZero()) {
            tell(view);
        } else if (!timers.isTimerActive(Gathered.class)) {
            timers.startSingleTimer(Gathered.class, new Gathered(), pause);
        }
    }

    private Behavior<Command> tell(View view) {
        timers.cancel(Gathered.class);
        pace.told(SteadyClock.nowMillis());
        core.accept(new NodeInput.Believed(view));
        lan.believe(view);
        leaveStatus();
        return this;
    }

    private void send(IpAddress to, Bytes datagram) {
        if (socket != null) {
            socket.send(to, datagram);
            traffic.sent(datagram);
        }
    }

    private Behavior<Command> release() throws IOException {
        if (socket != null) {
            socket.close();
        }
        lan.close();
        file.close();
        return this;
    }

    private boolean heardLately(Instant now) {
        return cloud().stream().anyMatch(each -> node.isHeardWithin(LATELY, each, now));
    }

    private List<Subject> cloud() {
        return node.view().grants().entrySet().stream()
                .filter(grant -> grant.getValue().payload().hasAuthority())
                .map(grant -> grant.getKey())
                .toList();
    }

    private void leaveStatus() {
        var records = node.records();
        if (records.revision() != digested) {
            digested = records.revision();
            digests = new TreeMap<>();
            records.scopes().forEach(scope -> digests.put(scope, records.digest(scope).hex()));
        }
        var grant = node.view().grant(self);
        boolean endpoint = node.view().endpoint(self) != null;
        board.leave(
                new StatusRegistry.Fabric(
                        grant == null ? null : grant.payload(),
                        digests,
                        endpoint && node.agrees(),
                        heardLately(clock.instant()),
                        node.refusals(),
                        traffic.beside(records)));
    }
}
