// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.SupervisorStrategy;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.selvedge.model.Cidr;
import io.selvedge.model.RecordKey;
import io.selvedge.model.Report;
import io.selvedge.node.core.NodeCore;
import io.selvedge.node.core.NodeEffect;
import io.selvedge.node.core.NodeInput;
import io.selvedge.node.health.HealthActor;
import io.selvedge.node.paths.PathsActor;
import io.selvedge.node.replication.FabricActor;
import io.selvedge.node.report.ReportsActor;
import io.selvedge.node.services.ServicesActor;
import io.selvedge.node.status.ChangeTimes;
import io.selvedge.node.uplinks.UplinksActor;
import io.selvedge.plan.Plan;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.View;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The guardian actor of the node agent. It supervises the agent's other actors, passes their events to {@link NodeCore}, and dispatches the resulting effects to them.
 */
final class NodeGuardian extends AbstractBehavior<NodeGuardian.Message> {
    sealed interface Message {}

    /**
     * A message that delivers one input event to {@link NodeCore}.
     * @param at the time of the event, in monotonic nanoseconds
     */
    record Happened(NodeInput what, long at) implements Message {
        Happened(NodeInput what) {
            this(what, System.nanoTime());
        }
    }

    /**
     * A request for all stored records that were signed with the given key.
     */
    record Give(RecordKey writer, CompletableFuture<List<SignedRecord>> answer)
            implements Message {}

    /**
     * Provides the behaviors of the guardian's child actors, and the callbacks for effects that no actor handles. The child actors send their events to the given {@code core} consumer.
     */
    interface Family {
        Behavior<FabricActor.Command> fabric(Consumer<NodeInput> core);

        Behavior<NodeEffect.Reconcile> machine(Consumer<NodeInput> core);

        Behavior<PathsActor.Command> paths(Consumer<NodeInput> core);

        Behavior<HealthActor.Command> health(Consumer<NodeInput> core);

        Behavior<ServicesActor.Command> services(Consumer<NodeInput> core);

        Behavior<ReportsActor.Command> reports(Consumer<NodeInput> core);

        /**
         * Returns the behavior of the uplink actor, or null if the node leaves the choice of uplink to the host's routes.
         */
        @Nullable Behavior<UplinksActor.RoundOver> uplinks(Consumer<NodeInput> core);

        /**
         * Returns the tracker that measures the time from a change to its application on the host.
         */
        ChangeTimes changes();

        /**
         * Called with the cause when no plan can be computed from the view, and with null when planning succeeds again.
         */
        void unplanned(@Nullable RuntimeException why);

        /**
         * Called with the prefixes of the host's own networks that overlap the fabric's, each mapped to the fabric prefix.
         */
        void overlapping(SortedMap<Cidr, Cidr> prefixes);

        /**
         * Called with the current view and plan after every event that may have changed them.
         */
        void decided(View view, Plan plan);

        /**
         * Queues reports for the authority. Never blocks.
         */
        void report(List<Report> reports);

        /**
         * Called once the host has the node's fabric address, and then on every change of the view.
         */
        void cluster(View view, ActorRef<Message> guardian);
    }

    private final TimerScheduler<Message> timers;
    private final NodeCore core;
    private final Family family;
    private final ActorRef<FabricActor.Command> fabric;
    private final ActorRef<NodeEffect.Reconcile> machine;
    private final ActorRef<PathsActor.Command> paths;
    private final ActorRef<HealthActor.Command> health;
    private final ActorRef<ReportsActor.Command> reports;
    private @Nullable ActorRef<ServicesActor.Command> services;

    private NodeGuardian(
            ActorContext<Message> context,
            TimerScheduler<Message> timers,
            NodeCore core,
            Family family) {
        super(context);
        this.timers = timers;
        this.core = core;
        this.family = family;
        var blocking = DispatcherSelector.fromConfig("selvedge.blocking");
        var self = context.getSelf();
        Consumer<NodeInput> happened = what -> self.tell(new Happened(what));
        // Spawned first, so that it reads the records while the other actors are created.
        fabric = context.spawn(part(family.fabric(happened), self), "fabric", blocking);
        machine = context.spawn(part(family.machine(happened), self), "machine", blocking);
        paths = context.spawn(part(family.paths(happened), self), "paths", blocking);
        health = context.spawn(part(family.health(happened), self), "health", blocking);
        reports = context.spawn(part(family.reports(happened), self), "reports", blocking);

        var uplinks = family.uplinks(happened);
        if (uplinks != null) {
            var _ = context.spawn(part(uplinks, self), "uplinks", blocking);
        }
        timers.startTimerWithFixedDelay(
                new Happened(new NodeInput.PublishDue()), NodeCore.PUBLISH_AGAIN);
    }

    static Behavior<Message> create(NodeCore core, Family family) {
        return Behaviors.setup(context ->
                Behaviors.withTimers(timers -> new NodeGuardian(context, timers, core, family)));
    }

    /**
     * Wraps a child behavior so that it is restarted with backoff when it fails, and notifies the guardian of every start.
     */
    private static <T> Behavior<T> part(Behavior<T> behavior, ActorRef<Message> guardian) {
        Behavior<T> heard =
                Behaviors.setup(_ -> {
                    guardian.tell(new Happened(new NodeInput.PartStarted()));
                    return behavior;
                });
        return Behaviors.supervise(heard)
                .onFailure(
                        Throwable.class, // Otherwise an AssertionError, which some JDK code throws,
                                         // would stop the actor permanently.
                        SupervisorStrategy.restartWithBackoff(
                                Duration.ofMillis(500), Duration.ofSeconds(10), 0.2));
    }

    @Override
    public Receive<Message> createReceive() {
        return newReceiveBuilder()
                .onMessage(Happened.class, this::onHappened)
                .onMessage(Give.class, this::onGive)
                .build();
    }

    private Behavior<Message> onHappened(Happened happened) {
        var before = core.planned();
        var effects = core.on(happened.what());
        time(happened, before);
        effects.forEach(this::perform);
        var view = core.believed();
        var plan = core.planned();
        if (view != null && plan != null) {
            family.decided(view, plan);
        }
        return this;
    }

    /**
     * Updates the change latency tracker. A finished reconcile pass is recorded before a new plan, because no pass has started with the new plan yet.
     */
    @SuppressWarnings("ReferenceEquality") // the core returns the same plan instance until the plan
                                           // changes
    private void time(Happened happened, @Nullable Plan before) {
        switch (happened.what()) {
            case NodeInput.MachineHolds _ -> family.changes().held(happened.at());
            case NodeInput.MachineHoldsPart _, NodeInput.MachineFailed _ ->
                    family.changes().failed();
            default -> {}
        }
        if (core.planned() != before) {
            family.changes().planned(happened.at());
        }
    }

    private Behavior<Message> onGive(Give give) {
        fabric.tell(new FabricActor.Give(give.writer(), give.answer()));
        return this;
    }

    private void perform(NodeEffect effect) {
        switch (effect) {
            case NodeEffect.Reconcile pass -> {
                family.changes().begun();
                machine.tell(pass);
            }
            case NodeEffect.LookAfter(var pause) ->
                    timers.startSingleTimer("look", new Happened(new NodeInput.LookDue()), pause);
            case NodeEffect.KeepPaths(var plan) -> {
                paths.tell(new PathsActor.Keep(plan));
                health.tell(new HealthActor.Keep(plan));
            }
            case NodeEffect.KeepServices news -> services().tell(new ServicesActor.Keep(news));
            case NodeEffect.Say(var payload) -> fabric.tell(new FabricActor.Say(payload));
            case NodeEffect.Unplanned(var why) -> family.unplanned(why);
            case NodeEffect.Overlapping(var prefixes) -> family.overlapping(prefixes);
            case NodeEffect.LimitPath(var peer, var mtu) ->
                    paths.tell(new PathsActor.Limit(peer, mtu));
            case NodeEffect.JudgeConnector(var connector, var answered) ->
                    paths.tell(new PathsActor.PodsProbed(connector, answered));
            case NodeEffect.DoubtPaths _ -> paths.tell(new PathsActor.Doubt());
            case NodeEffect.DoubtPath(var peer) -> paths.tell(new PathsActor.DoubtPath(peer));
            case NodeEffect.TellDetour(var peer) -> fabric.tell(new FabricActor.Detoured(peer));
            case NodeEffect.Bind(var address) -> {
                fabric.tell(new FabricActor.Bindable(address));
                reports.tell(new ReportsActor.Bindable(address));
            }
            case NodeEffect.Reach(var peers) -> {
                fabric.tell(new FabricActor.Reach(peers));
                reports.tell(new ReportsActor.Reach(peers));
            }
            case NodeEffect.Sight(var peers) -> fabric.tell(new FabricActor.Sighted(peers));
            case NodeEffect.Publish(var records) -> fabric.tell(new FabricActor.Publish(records));
            case NodeEffect.Believe(var view) -> reports.tell(new ReportsActor.Believe(view));
            case NodeEffect.Note(var news) -> family.report(news);
            case NodeEffect.Join(var view) -> family.cluster(view, getContext().getSelf());
        }
    }

    /**
     * Returns the services actor. It is spawned on first use, which is after the firewall and the tunnels have been configured.
     */
    private ActorRef<ServicesActor.Command> services() {
        if (services == null) {
            var self = getContext().getSelf();
            services =
                    getContext()
                            .spawn(
                                    part(
                                            family.services(what -> self.tell(new Happened(what))),
                                            self),
                                    "services",
                                    DispatcherSelector.fromConfig("selvedge.blocking"));
        }
        return services;
    }
}
