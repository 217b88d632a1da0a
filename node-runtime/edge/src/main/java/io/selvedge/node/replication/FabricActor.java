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
 * The shell around {@link RecordReplica}: feeds it what happens, does its effects in their order
 * (disk before wire), and tells what is believed whenever that changes. A disk that fails restarts
 * it.
 */
public final class FabricActor extends AbstractBehavior<FabricActor.Command> {
    private static final Duration UNDERLAY_POLL = Duration.ofSeconds(1);

    /** Ticks between two words for the status. */
    private static final int STATUS_EVERY = 2;

    /** Long enough for a connector's random choice of neighbours to fall on this node. */
    private static final Duration LATELY = Duration.ofSeconds(30);

    /** Who announces on a LAN is not proven: all of them are one sender. */
    private static final String LAN = "lan";

    private static final Logger LOG = LoggerFactory.getLogger(FabricActor.class);

    public sealed interface Command {}

    /** A datagram from a fabric address, and when it came, by {@link SteadyClock#nowMillis}. */
    record Incoming(IpAddress from, Bytes datagram, long at) implements Command {}

    /** What somebody on the LAN announced. */
    private record Overheard(Bytes announcement) implements Command {}

    /** Records that the authority on this node has published. */
    public record Publish(Collection<SignedRecord> records) implements Command {}

    /** What this node says of itself. */
    public record Say(Payload payload) implements Command {}

    /** Asks for what is held that was written with a key. */
    public record Give(RecordKey writer, CompletableFuture<List<SignedRecord>> answer)
            implements Command {}

    /** The peers that can be reached now. */
    public record Reach(SortedSet<Subject> peers) implements Command {}

    /** As a connector: from where peers come, by subject. */
    public record Sighted(SortedMap<Subject, ObservedEndpoint> peers) implements Command {
        public Sighted {
            peers = new TreeMap<>(peers);
        }
    }

    /** This node has left its direct path to a peer. */
    public record Detoured(Subject peer) implements Command {}

    /** The machine holds the node's fabric address: datagrams can be sent. */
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
                            underlay.prefixes())); // The first plan is the right one.
        } catch (IOException inFlux) {
            LOG.atDebug().setCause(inFlux).log("the host's network is read later");
        }
        perform(node.start(identity.records(), clock.instant(), random));
    }

    /**
     * Starts from the records on disk and those of the enrolment.
     *
     * @param changes grows when the host's devices, addresses or routes may have changed
     * @param core told what is believed, and of the host's own network at each look
     * @param refused told who sent what was not taken in, and why; must not block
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
                        file.close(); // or the next start would find it taken
                        throw failed;
                    }
                }));
    }

    /** What the file holds; once the node has settled, the bodies are there alone. */
    private static RecordSet held(RecordFile file) {
        var loaded = file.load();
        if (loaded.found().damaged()) {
            LOG.warn(
                    "records on disk were broken and may be missing until gossip brings them"
                            + " again; copies kept: {}",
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
            // What floods does not even wake this actor.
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
            LOG.atDebug().setCause(inFlux).log("underlay addresses not read; they are, soon");
            return this;
        }
        return turn(new FabricInput.Underlay(addresses));
    }

    private Behavior<Command> turn(FabricInput input) throws IOException {
        try {
            perform(node.on(input, clock.instant(), random));
            // Not at the start: so the first turn, which reads all services, has them at hand.
            node.settle();
        } catch (IOException full) {
            board.faults()
                    .say("records", "the disk takes no records: make room; " + full.getMessage());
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
                    LOG.atDebug().addKeyValue("from", from).log("refused, {}: {}", cause, detail);
                    refused.accept(from, cause + ": " + detail);
                }
                case FabricEffect.DuplicateIdentity(var seen) ->
                        LOG.error(
                                "duplicate identity: another node writes with this node's key, last"
                                        + " version {}; stop it, or enrol one of the two again",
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
