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
 * The shell around {@link PathController}: lets it look on every event of the IKE daemon, on every
 * answer of a probe that may change something, and every second. Runs on a thread of its own, with
 * an IPsec backend of its own.
 */
public final class PathsActor extends AbstractBehavior<PathsActor.Command> {
    private static final Logger LOG = LoggerFactory.getLogger(PathsActor.class);
    private static final Duration TICK = Duration.ofSeconds(1);

    /** Peers of which a look costs less than waiting for it does, however busy the machine. */
    private static final int FEW = 4;

    public sealed interface Command {}

    /** The machine holds this plan now: keep its paths. */
    public record Keep(Plan plan) implements Command {}

    /** Somebody else may have changed the routes of paths. */
    public record Doubt() implements Command {}

    /** The direct path to a peer may be dead. */
    public record DoubtPath(Subject peer) implements Command {}

    /** Larger packets than these do not pass to a peer; 0 when all do. */
    public record Limit(IpAddress peer, int mtu) implements Command {}

    /** What became of a probe of a connector's pods. */
    public record PodsProbed(IpAddress connector, boolean answered) implements Command {}

    /** An answer came; its task says whether that is worth a look. */
    private record Answered(BooleanSupplier task) implements Command {}

    /** Something is worth a look. */
    private record Look() implements Command {}

    private record Tick() implements Command {}

    private final ActorRef<Command> self;
    private final PathController keeper;
    private final StatusRegistry board;
    private final BooleanSupplier busy;
    private final boolean connector;
    private final SaPollThrottle pace = new SaPollThrottle();

    /** Whether a look waits in the mailbox: however much happens, one is enough. */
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
     * Keeps paths.
     *
     * @param busy whether the machine has more to do than it can: then one a second has to do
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

    /** Any thread may call. */
    private void lookSoon() {
        if (due.compareAndSet(false, true)) {
            self.tell(new Look());
        }
    }

    private Behavior<Command> onLook() {
        if (!pace.isDue(SteadyClock.nowMillis())) {
            return this; // It stays due, so nothing asks again before the next tick.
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
            LOG.debug("paths are not seen to; next try in a second", failed);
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
