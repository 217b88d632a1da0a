// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.PostStop;
import akka.actor.typed.PreRestart;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.selvedge.disk.Disk;
import io.selvedge.model.Cause;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Report;
import io.selvedge.model.Subject;
import io.selvedge.node.core.NodeInput;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.SteadyClock;
import io.selvedge.replication.record.Envelope;
import io.selvedge.replication.record.Signer;
import io.selvedge.replication.trust.View;
import io.selvedge.report.Outbox;
import io.selvedge.report.OutboxSettings;
import io.selvedge.wire.ReportMessage;
import io.selvedge.wire.ReportMessageCodec;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The actor that runs a node's {@link Outbox}. It moves reports from the queue to the outbox, writes them to disk, sends them to a reachable connector and processes the acknowledgements.
 * <p>The actor runs on a dedicated thread, because disk I/O blocks. If the disk fails, reports lose their durability but never their order.
 */
public final class ReportsActor extends AbstractBehavior<ReportsActor.Command> {
    /**
     * The interval at which queued reports are written to disk as a batch.
     */
    private static final Duration TICK = Duration.ofMillis(500);

    private static final int REFUSALS_EVERY = 20;

    /**
     * The outbox depth at or below which the outbox has free space, even with the smallest allowed size.
     */
    private static final int FEW = 48;

    /**
     * The number of ticks between two retries after a disk error.
     */
    private static final int DISK_PAUSE = 10;

    private static final String OUTBOX = "outbox";
    private static final String CLOCK = "clock";
    private static final String BROKEN =
            "the report outbox was corrupt: the readable reports will still be" + " sent, and the file was backed up as " + OutboxFile.ASIDE;

/**
     * The messages that the reports actor accepts.
     */
    public sealed interface Command {}

    /**
     * Signals that the host has the node's fabric address, so the report socket can be bound.
     */
    public record Bindable(IpAddress address) implements Command {}

    /**
     * Updates the actor's view.
     */
    public record Believe(View view) implements Command {}

    /**
     * Updates the set of peers that are currently reachable.
     */
    public record Reach(SortedSet<Subject> peers) implements Command {
        public Reach {
            peers = new TreeSet<>(peers);
        }
    }

    private record Answer(
            ReportRouter.Sender from, ReportMessage.FromGateway message, Runnable done)
            implements Command {}

    private record Tick() implements Command {}

    /**
     * The dependencies of the {@link ReportsActor}.
     * @param nonce a value that is different for every start of the node
     * @param sink receives the reports of other nodes; null if this node is not a gateway
     */
    public record Parts(
            Subject self,
            Signer signer,
            Disk disk,
            OutboxSettings settings,
            ReportQueue intake,
            Refusals refusals,
            Transport.Opener transports,
            @Nullable ReportSink sink,
            StatusRegistry board,
            Consumer<NodeInput> core,
            InstantSource wall,
            long nonce) {}

    private final Parts parts;
    private final OutboxFile file;
    private final Outbox outbox;
    private final Gateways gateways;
    private final ClockSkewCheck time;
    private final @Nullable ActorRef<GatewayActor.Command> gateway;
    private volatile @Nullable Transport transport; // volatile because the transport's threads also
                                                    // read it
    private volatile @Nullable View view; // volatile because the transport's threads also read it
    private @Nullable String failure;
    private int ticks;
    private int diskPause;
    private long droppedBefore;
    private boolean acknowledged;

    private ReportsActor(ActorContext<Command> context, TimerScheduler<Command> timers, Parts parts)
            throws IOException {
        super(context);
        this.parts = parts;
        this.gateways = new Gateways(parts.self());
        this.file = OutboxFile.open(parts.disk());
        var found = file.found();
        this.outbox =
                Outbox.of(
                        found.lines(),
                        found.damaged(),
                        parts.wall().instant(),
                        parts.nonce(),
                        parts.settings());
        this.time = new ClockSkewCheck(outbox.time(), SteadyClock.nowMillis());
        if (found.broken()) {
            parts.board().faults().say(OUTBOX, BROKEN);
        }
        outbox.add(new Report.Started(Cause.of("the node agent started")), now());
        var sink = parts.sink();
        this.gateway =
                sink == null
                        ? null
                        : context.spawn(
                                GatewayActor.create(parts.signer(), sink, parts.wall()),
                                "gateway",
                                DispatcherSelector.defaultDispatcher());
        if (gateway != null) {
            context.watch(gateway); // If the gateway stops, this actor fails and both are
                                    // restarted.
        }
        parts.board().watch("intake", parts.intake()::backlog);
        timers.startTimerWithFixedDelay(new Tick(), TICK);
    }

    /**
     * Creates the actor's behavior, which locks the disk and resumes from the stored outbox.
     */
    public static Behavior<Command> create(Parts parts) {
        return Behaviors.setup(context ->
                Behaviors.withTimers(timers -> {
                    parts.disk().lock();
                    try {
                        return new ReportsActor(context, timers, parts);
                    } catch (IOException | RuntimeException failed) {
                        parts.disk().close(); // otherwise the next start would find the disk locked
                        throw failed;
                    }
                }));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Tick.class, _ -> onTick())
                .onMessage(Answer.class, this::onAnswer)
                .onMessage(Bindable.class, this::onBindable)
                .onMessage(Believe.class, this::onBelieve)
                .onMessage(Reach.class, this::onReach)
                .onSignal(PreRestart.class, _ -> onRestart())
                .onSignal(PostStop.class, _ -> release())
                .build();
    }

    private Behavior<Command> onTick() {
        if (++ticks % REFUSALS_EVERY == 0) {
            parts.refusals().take().forEach(parts.intake()::offer);
        }
        var taken = parts.intake().take();
        taken.reports().forEach(report -> outbox.add(report, now()));
        if (taken.dropped() > 0) {
            outbox.missed(taken.dropped(), now());
        }
        write();
        send();
        tellIfDelivered();
        leaveStatus();
        compareClocks();
        parts.board().heartbeats().beat("reports");
        return this;
    }

    private Behavior<Command> onAnswer(Answer answer) {
        answer.done().run();
        boolean forThisNode = answer.message().node().equals(parts.signer().key());
        var known = view;
        var from = answer.from();
        if (forThisNode && known != null && Gateways.isGateway(known, from.address(), from.key())) {
            int waited = outbox.status().depth();
            outbox.received(answer.message(), SteadyClock.nowMillis());
            acknowledged |= outbox.status().depth() < waited;
            time.told(answer.message().now(), SteadyClock.nowMillis());
            write();
            send();
        }
        return this;
    }

    private void tellIfDelivered() {
        var status = outbox.status();
        if (acknowledged && status.depth() <= FEW) {
            acknowledged = false;
            parts.core().accept(new NodeInput.ReportsDelivered(status.dropped() == droppedBefore));
            droppedBefore = status.dropped();
        }
    }

    /**
     * Notifies the core that reports may have been lost, because a restart discards those that were not yet on disk.
     */
    private Behavior<Command> onRestart() throws IOException {
        parts.core().accept(new NodeInput.ReportsDelivered(false));
        return release();
    }

    private Behavior<Command> onBindable(Bindable bindable) throws IOException {
        if (transport == null) {
            var receiver = new Receiver(getContext().getSelf());
            var sorting = new ReportRouter(parts.self(), () -> view, receiver);
            parts.board().watch("answers", sorting::answers);
            if (gateway != null) {
                parts.board().watch("reports", sorting::reports);
            }
            transport = parts.transports().open(bindable.address(), sorting);
        }
        return this;
    }

    private Behavior<Command> onBelieve(Believe believe) {
        view = believe.view();
        if (gateway != null) {
            gateway.tell(new GatewayActor.Believe(believe.view()));
        }
        return this;
    }

    private Behavior<Command> onReach(Reach reach) {
        gateways.reached(reach.peers());
        return this;
    }

    /**
     * Writes the outbox's pending lines to disk. After a disk error the write is retried later, and new reports are not sent until it succeeds.
     */
    private void write() {
        if (diskPause > 0 && --diskPause > 0) {
            return;
        }
        if (file.isLoose(outbox.status().bytes())) {
            outbox.compact();
        }
        try {
            file.write(outbox.pending());
            outbox.written();
            failure = null;
            parts.board().faults().clear("reports-disk");
            parts.board().faults().clear(OUTBOX);
        } catch (IOException notNow) {
            failure = String.valueOf(notNow.getMessage());
            parts.board()
                    .faults()
                    .say("reports-disk", "failed to write reports to disk, so their delivery is delayed: " + failure);
            diskPause = DISK_PAUSE;
        }
    }

    private void send() {
        var way = transport;
        var known = view;
        if (way == null || known == null) {
            return;
        }
        var to = gateways.choose(known, outbox.silences());
        if (to == null) {
            return;
        }
        for (var message : outbox.due(SteadyClock.nowMillis())) {
            var body = ReportMessageCodec.encode(message);
            way.send(to, Envelope.seal(Envelope.Kind.REPORTS, parts.signer(), body));
        }
    }

    private void compareClocks() {
        var wrong = time.fault(now(), SteadyClock.nowMillis());
        if (wrong == null) {
            parts.board().faults().clear(CLOCK);
        } else {
            parts.board().faults().say(CLOCK, wrong);
        }
    }

    private void leaveStatus() {
        parts.board().leave(new StatusRegistry.Reports(outbox.status(), failure));
    }

    private Behavior<Command> release() throws IOException {
        if (transport != null) {
            transport.close();
        }
        parts.disk().close();
        return this;
    }

    private Instant now() {
        return parts.wall().instant();
    }

    /**
     * Forwards received messages to this actor or to the gateway actor.
     */
    private final class Receiver implements ReportRouter.Receiver {
        private final ActorRef<Command> self;

        Receiver(ActorRef<Command> self) {
            this.self = self;
        }

        @Override
        public void answer(
                ReportRouter.Sender from, ReportMessage.FromGateway message, Runnable done) {
            self.tell(new Answer(from, message, done));
        }

        @Override
        public void report(
                ReportRouter.Sender from, ReportMessage.FromNode message, Runnable done) {
            var way = transport;
            if (gateway == null || way == null) {
                done.run();
            } else {
                gateway.tell(new GatewayActor.Arrived(from, message, way, done));
            }
        }
    }
}
