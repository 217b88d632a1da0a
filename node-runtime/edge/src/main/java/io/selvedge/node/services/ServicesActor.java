// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.services;

import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.PreRestart;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.selvedge.driver.PodSource;
import io.selvedge.driver.ServiceTable;
import io.selvedge.node.core.NodeEffect;
import io.selvedge.node.core.NodeInput;
import io.selvedge.node.status.OperationLedger;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.SteadyClock;
import io.selvedge.plan.service.ServiceFacts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The actor that runs the {@link ServiceController}. It has a dedicated thread, so that endpoint changes do not wait for the host's reconcile pass. Updates that arrive while it is busy are coalesced.
 */
public final class ServicesActor extends AbstractBehavior<ServicesActor.Command> {
    /**
     * The delay before checking the rules after a foreign change. It lets the other program finish a multi-step change, and limits the repair rate if that program keeps reverting the rules.
     */
    private static final Duration SETTLING = Duration.ofMillis(100);

/**
     * The messages that the services actor accepts.
     */
    public sealed interface Command {}

    /**
     * Updates the services, view, plan and probe results from which the rules are computed.
     */
    public record Keep(NodeEffect.KeepServices news) implements Command {}

    private record Running(PodSource.@Nullable Reading pods) implements Command {}

    private record Touched() implements Command {}

    private record Doubt() implements Command {}

    private record Look() implements Command {}

    /**
     * A factory for the service table.
     */
    @FunctionalInterface
    public interface Tables {
        /**
         * Opens the service table. The {@code touched} callback runs, on any thread, when another program may have changed the table.
         */
        ServiceTable open(Runnable touched) throws IOException;
    }

    /**
     * The dependencies of the {@link ServicesActor}.
     * @param rules whether the node programs service rules; it publishes its pods in either case
     * @param leases the directory of pod address leases, which changes when pods start or stop
     */
    public record Parts(
            boolean rules,
            Tables tables,
            PodSource pods,
            Path leases,
            OperationLedger ledger,
            StatusRegistry board,
            Consumer<NodeInput> core,
            Consumer<ServiceFacts> names) {}

    private final TimerScheduler<Command> timers;
    private final Parts parts;
    private final ServiceTable table;
    private final ServiceController keeper;
    private final AtomicBoolean touched = new AtomicBoolean();
    private @Nullable PodWatch watch;
    private boolean due;

    private ServicesActor(
            ActorContext<Command> context, TimerScheduler<Command> timers, Parts parts)
            throws IOException {
        super(context);
        this.timers = timers;
        this.parts = parts;
        var self = context.getSelf();
        this.table =
                parts.tables()
                        .open(() -> {
                            if (touched.compareAndSet(false, true)) {
                                self.tell(new Touched());
                            }
                        });
        this.keeper =
                new ServiceController(
                        new ServiceController.Parts(
                                parts.rules(),
                                table,
                                parts.ledger(),
                                parts.board(),
                                parts.core(),
                                parts.names(),
                                InstantSource.system(),
                                SteadyClock::nowMillis));
    }

    public static Behavior<Command> create(Parts parts) {
        return Behaviors.setup(context ->
                Behaviors.withTimers(timers -> new ServicesActor(context, timers, parts)));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Keep.class, keep -> soon(() -> keeper.keep(keep.news())))
                .onMessage(Running.class, running -> soon(() -> keeper.run(running.pods())))
                .onMessage(Touched.class, _ -> onTouched())
                .onMessage(Doubt.class, _ -> soon(this::doubt))
                .onMessage(Look.class, _ -> onLook())
                .onSignal(PreRestart.class, _ -> onFailure())
                .onSignal(PostStop.class, _ -> stop())
                .build();
    }

    private Behavior<Command> soon(Runnable news) {
        news.run();
        if (!due) {
            due = true;
            getContext().getSelf().tell(new Look());
        }
        return this;
    }

    private Behavior<Command> onTouched() {
        timers.startSingleTimer(new Doubt(), SETTLING);
        return this;
    }

    private void doubt() {
        touched.set(false);
        keeper.doubt();
    }

    private Behavior<Command> onLook() {
        due = false;
        parts.board().heartbeats().beat(ServiceController.PART);
        timers.startSingleTimer(new Look(), Duration.ofMillis(keeper.look()));
        parts.board().heartbeats().rest(ServiceController.PART);
        if (watch == null && keeper.isServing()) {
            var self = getContext().getSelf();
            watch =
                    new PodWatch(
                            parts.pods(), parts.leases(), pods -> self.tell(new Running(pods)));
        }
        if (watch != null) {
            watch.cutOff(keeper.isCutOff());
        }
        return this;
    }

    private Behavior<Command> onFailure() {
        parts.board().heartbeats().rest(ServiceController.PART);
        parts.board().faults().say(ServiceController.PART, "internal error, see the node's log");
        return stop();
    }

    private Behavior<Command> stop() {
        table.close();
        if (watch != null) {
            watch.close();
        }
        return this;
    }
}
