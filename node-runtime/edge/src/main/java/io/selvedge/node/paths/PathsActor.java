// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.PreRestart;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Subject;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.SteadyClock;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.Plan;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link PathController}. Triggers a reconciliation on every IKE daemon event, on every probe reply that may change a path, and once per second. The actor has its own thread and its own IPsec backend.
 */
public final class PathsActor extends AbstractBehavior<PathsActor.Command> {
    private static final Logger LOG = LoggerFactory.getLogger(PathsActor.class);
    private static final Duration TICK = Duration.ofSeconds(1);

    /**
     * The peer count up to which events are reconciled immediately even on an overloaded host, because the reconciliation is cheap.
     */
    private static final int FEW = 4;

/**
     * A message that the {@link PathsActor} accepts.
     */
    public sealed interface Command {}

    /**
     * Reports that a plan has been applied to the host, so that its paths must be reconciled.
     */
    public record Keep(Plan plan) implements Command {}

    /**
     * Requests that the path routes be read again, because another program may have changed them.
     */
    public record Doubt() implements Command {}

    /**
     * Requests an immediate probe of the direct path to a peer, because the path may be down.
     */
    public record DoubtPath(Subject peer) implements Command {}

    /**
     * Sets the path MTU to a peer, in bytes. A value of 0 removes the limit.
     */
    public record Limit(IpAddress peer, int mtu) implements Command {}

    /**
     * Reports the result of a health probe to the pod network behind a connector.
     */
    public record PodsProbed(IpAddress connector, boolean answered) implements Command {}

    /**
     * Delivers a probe result as a task that returns whether a reconciliation is needed.
     */
    private record Answered(BooleanSupplier task) implements Command {}

    /**
     * Requests a reconciliation.
     */
    private record Look() implements Command {}

    private record Tick() implements Command {}

    private final ActorRef<Command> self;
    private final PathController keeper;
    private final StatusRegistry board;
    private final BooleanSupplier busy;
    private final boolean connector;
    private final SaPollThrottle pace = new SaPollThrottle();

    /**
     * Whether a reconciliation request is already queued, so that a burst of events causes only one reconciliation.
     */
    private final AtomicBoolean due = new AtomicBoolean();

    private PathsActor(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            PathController.Parts parts,
            StatusRegistry board,
            BooleanSupplier busy) {
        super(context);
        this.board = board;
        this.busy = busy;
        this.connector = parts.direct() == null;
        timers.startTimerWithFixedDelay(new Tick(), TICK);
        self = context.getSelf();
        keeper =
                new PathController(
                        parts, SteadyClock::nowMillis, task -> self.tell(new Answered(task)));
        parts.relay().onChange(this::lookSoon);
        if (parts.direct() != null) {
            parts.direct().onChange(this::lookSoon);
        }
    }

    /**
     * Creates the behavior of the actor that reconciles paths.
     * @param busy reports whether the host is overloaded, in which case paths are reconciled only once per second
     */
    public static Behavior<Command> create(
            PathController.Parts parts, StatusRegistry board, BooleanSupplier busy) {
        return Behaviors.setup(context ->
                Behaviors.withTimers(
                        timers -> new PathsActor(context, timers, parts, board, busy)));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Keep.class, keep -> keeper.keep(keep.plan()) ? look() : this)
                .onMessage(Answered.class, this::onAnswered)
                .onMessage(Look.class, _ -> onLook())
                .onMessage(Doubt.class, _ -> onDoubt())
                .onMessage(DoubtPath.class, this::onDoubt)
                .onMessage(Limit.class, this::onLimit)
                .onMessage(PodsProbed.class, this::onPodsProbed)
                .onMessage(Tick.class, _ -> onTick())
                .onSignal(PreRestart.class, _ -> stop())
                .onSignal(PostStop.class, _ -> stop())
                .build();
    }

    /**
     * Queues a reconciliation unless a request is already queued. May be called from any thread.
     */
    private void lookSoon() {
        if (due.compareAndSet(false, true)) {
            self.tell(new Look());
        }
    }

    private Behavior<Command> onLook() {
        if (!pace.isDue(SteadyClock.nowMillis())) {
            return this; // The request stays pending, so no new request is queued before the next
                         // tick.
        }
        if (keeper.paths().size() > FEW && !keeper.isComparing() && busy.getAsBoolean()) {
            keeper.hasten();
            return this;
        }
        return look();
    }

    private Behavior<Command> onAnswered(Answered answer) {
        if (answer.task().getAsBoolean()) {
            lookSoon();
        }
        return this;
    }

    private Behavior<Command> onDoubt() {
        keeper.doubt();
        return look();
    }

    private Behavior<Command> onDoubt(DoubtPath doubt) {
        keeper.doubt(doubt.peer());
        return this;
    }

    private Behavior<Command> onLimit(Limit limit) {
        keeper.limit(limit.peer(), limit.mtu());
        return look();
    }

    private Behavior<Command> onPodsProbed(PodsProbed probe) {
        keeper.podsProbed(probe.connector(), probe.answered());
        return this;
    }

    private Behavior<Command> onTick() {
        keeper.tick();
        board.heartbeats().beat("paths");
        return look();
    }

    private Behavior<Command> look() {
        due.set(false);
        long begun = SteadyClock.nowMillis();
        if (keeper.plan() == null || !pace.isDue(begun)) {
            return this;
        }
        boolean seen = true;
        try {
            keeper.look();
            board.faults().clear("paths");
        } catch (IOException failed) {
            seen = false;
            LOG.debug("failed to reconcile paths; retrying in one second", failed);
            board.faults().say("paths", failed.getMessage());
        }
        var paths = keeper.paths();
        long standing =
                paths.values().stream().filter(path -> path.state() == PeerPath.State.UP).count();
        pace.looked(connector ? standing : 0, begun, SteadyClock.nowMillis());
        board.leave(new StatusRegistry.Paths(paths, seen && standing == paths.size()));
        return this;
    }

    private Behavior<Command> stop() {
        keeper.close();
        return this;
    }
}
