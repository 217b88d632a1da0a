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
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.Report;
import io.selvedge.node.core.NodeCore;
import io.selvedge.node.core.NodeEffect;
import io.selvedge.node.core.NodeInput;
import io.selvedge.node.health.HealthActor;
import io.selvedge.node.paths.PathsActor;
import io.selvedge.node.policy.PolicyActor;
import io.selvedge.node.replication.ReplicationActor;
import io.selvedge.node.report.ReportsActor;
import io.selvedge.node.services.ServicesActor;
import io.selvedge.node.status.ChangeLatencyTracker;
import io.selvedge.node.uplinks.UplinksActor;
import io.selvedge.plan.Plan;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.View;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The guardian actor of the node agent. It supervises the agent's other actors, passes their events
 * to {@link NodeCore}, and dispatches the resulting effects to them.
 */
final class NodeGuardian extends AbstractBehavior<NodeGuardian.Message> {
  sealed interface Message {}

  /**
   * A message that delivers one input event to {@link NodeCore}.
   *
   * @param at the time of the event, in monotonic nanoseconds
   */
  record InputReceived(NodeInput input, long at) implements Message {
    InputReceived(NodeInput input) {
      this(input, System.nanoTime());
    }
  }

  /** A request for all stored records that were signed with the given key. */
  record GetRecords(RecordPublicKey writer, CompletableFuture<List<SignedRecord>> answer)
      implements Message {}

  /**
   * Provides the behaviors of the guardian's child actors, and the callbacks for effects that no
   * actor handles. The child actors send their events to the given {@code core} consumer.
   */
  interface ChildActorFactory {
    Behavior<ReplicationActor.Command> replication(Consumer<NodeInput> core);

    Behavior<NodeEffect.Reconcile> reconciler(Consumer<NodeInput> core);

    Behavior<PathsActor.Command> paths(Consumer<NodeInput> core);

    Behavior<HealthActor.Command> health(Consumer<NodeInput> core);

    Behavior<ServicesActor.Command> services(Consumer<NodeInput> core);

    Behavior<PolicyActor.Command> policies(Consumer<NodeInput> core);

    Behavior<ReportsActor.Command> reports(Consumer<NodeInput> core);

    /**
     * Returns the behavior of the uplink actor, or null if the node leaves the choice of uplink to
     * the host's routes.
     */
    @Nullable Behavior<UplinksActor.Tick> uplinks(Consumer<NodeInput> core);

    /** Returns the tracker that measures the time from a change to its application on the host. */
    ChangeLatencyTracker changes();

    /**
     * Called with the cause when no plan can be computed from the view, and with null when planning
     * succeeds again.
     */
    void onPlanFailure(@Nullable RuntimeException cause);

    /**
     * Called with the host's own network prefixes that overlap the fabric's address ranges. Each
     * host prefix is mapped to the fabric prefix that it overlaps.
     */
    void onOverlap(SortedMap<Cidr, Cidr> prefixes);

    /** Called with the current view and plan after every event that may have changed them. */
    void onPlanned(View view, Plan plan);

    /** Queues reports for the authority. Never blocks. */
    void report(List<Report> reports);

    /**
     * Starts or updates the node's Akka cluster member. Called once the node's fabric address is
     * assigned to the host, and then whenever the view (the trusted state from the records)
     * changes.
     */
    void cluster(View view, ActorRef<Message> guardian);
  }

  private final TimerScheduler<Message> timers;
  private final NodeCore core;
  private final ChildActorFactory wiring;
  private final ActorRef<ReplicationActor.Command> replication;
  private final ActorRef<NodeEffect.Reconcile> reconciler;
  private final ActorRef<PathsActor.Command> paths;
  private final ActorRef<HealthActor.Command> health;
  private final ActorRef<ReportsActor.Command> reports;
  private @Nullable ActorRef<ServicesActor.Command> services;
  private @Nullable ActorRef<PolicyActor.Command> policies;

  private NodeGuardian(
      ActorContext<Message> context,
      TimerScheduler<Message> timers,
      NodeCore core,
      ChildActorFactory wiring) {
    super(context);
    this.timers = timers;
    this.core = core;
    this.wiring = wiring;
    var blocking = DispatcherSelector.fromConfig("selvedge.blocking");
    var self = context.getSelf();
    Consumer<NodeInput> event = input -> self.tell(new InputReceived(input));
    // Spawned first, so that it reads the records while the other actors are created.
    replication = context.spawn(supervised(wiring.replication(event), self), "fabric", blocking);
    reconciler = context.spawn(supervised(wiring.reconciler(event), self), "machine", blocking);
    paths = context.spawn(supervised(wiring.paths(event), self), "paths", blocking);
    health = context.spawn(supervised(wiring.health(event), self), "health", blocking);
    reports = context.spawn(supervised(wiring.reports(event), self), "reports", blocking);

    var uplinks = wiring.uplinks(event);
    if (uplinks != null) {
      var _ = context.spawn(supervised(uplinks, self), "uplinks", blocking);
    }
    timers.startTimerWithFixedDelay(
        new InputReceived(new NodeInput.RepublishDue()), NodeCore.REPUBLISH_INTERVAL);
  }

  static Behavior<Message> create(NodeCore core, ChildActorFactory wiring) {
    return Behaviors.setup(
        context -> Behaviors.withTimers(timers -> new NodeGuardian(context, timers, core, wiring)));
  }

  /**
   * Wraps a child behavior so that it is restarted with backoff when it fails, and notifies the
   * guardian of every start.
   */
  private static <T> Behavior<T> supervised(Behavior<T> behavior, ActorRef<Message> guardian) {
    Behavior<T> notifying =
        Behaviors.setup(_ -> {
          guardian.tell(new InputReceived(new NodeInput.ComponentStarted()));
          return behavior;
        });
    return Behaviors.supervise(notifying)
        .onFailure(
            Throwable.class, // Otherwise an AssertionError, which some JDK code throws,
            // would stop the actor permanently.
            SupervisorStrategy.restartWithBackoff(
                Duration.ofMillis(500), Duration.ofSeconds(10), 0.2));
  }

  @Override
  public Receive<Message> createReceive() {
    return newReceiveBuilder()
        .onMessage(InputReceived.class, this::onInput)
        .onMessage(GetRecords.class, this::onGetRecords)
        .build();
  }

  private Behavior<Message> onInput(InputReceived event) {
    if (policies != null && event.input() instanceof NodeInput.DriftSuspected) {
      policies.tell(new PolicyActor.DriftSuspected());
    }
    var before = core.desiredPlan();
    var effects = core.on(event.input());
    trackLatency(event, before);
    effects.forEach(effect -> perform(effect, event.at()));
    var view = core.currentView();
    var plan = core.desiredPlan();
    if (view != null && plan != null) {
      wiring.onPlanned(view, plan);
    }
    return this;
  }

  /**
   * Updates the tracker that measures how long changes take to apply. If one event both finishes a
   * reconcile pass and produces a new plan, the pass is recorded first, because it applied the
   * previous plan.
   */
  @SuppressWarnings("ReferenceEquality") // the core returns the same plan instance until the plan
  // changes
  private void trackLatency(InputReceived event, @Nullable Plan before) {
    switch (event.input()) {
      case NodeInput.PlanApplied _ -> wiring.changes().passSucceeded(event.at());
      case NodeInput.PlanPartlyApplied _, NodeInput.ReconcileFailed _ ->
          wiring.changes().passFailed();
      default -> {}
    }
    if (core.desiredPlan() != before) {
      wiring.changes().planned(event.at());
    }
  }

  private Behavior<Message> onGetRecords(GetRecords request) {
    replication.tell(new ReplicationActor.GetRecordsBySigner(request.writer(), request.answer()));
    return this;
  }

  private void perform(NodeEffect effect, long at) {
    switch (effect) {
      case NodeEffect.Reconcile pass -> {
        wiring.changes().passStarted();
        reconciler.tell(pass);
      }
      case NodeEffect.ScheduleResync(var pause) ->
          timers.startSingleTimer("look", new InputReceived(new NodeInput.ResyncDue()), pause);
      case NodeEffect.UpdatePaths(var plan) -> {
        paths.tell(new PathsActor.PlanApplied(plan));
        health.tell(new HealthActor.PlanApplied(plan));
      }
      case NodeEffect.UpdatePolicies update -> updatePolicies(update, at);
      case NodeEffect.UpdateServices update -> services().tell(new ServicesActor.Update(update));
      case NodeEffect.PublishLocalRecord(var payload) ->
          replication.tell(new ReplicationActor.PublishLocalRecord(payload));
      case NodeEffect.PublishExports(var parts) ->
          replication.tell(new ReplicationActor.PublishExports(parts));
      case NodeEffect.SetRemoteConnectors(var reachable) ->
          replication.tell(new ReplicationActor.UpdateRemoteConnectors(reachable));
      case NodeEffect.SetPlanningFault(var cause) -> wiring.onPlanFailure(cause);
      case NodeEffect.WarnAddressOverlaps(var prefixes) -> wiring.onOverlap(prefixes);
      case NodeEffect.SetPathMtu(var peer, var mtu) ->
          paths.tell(new PathsActor.SetPathMtu(peer, mtu));
      case NodeEffect.DeliverForwardingProbeResult(var connector, var answered) ->
          paths.tell(new PathsActor.PodNetworkProbed(connector, answered));
      case NodeEffect.RecheckPaths _ -> paths.tell(new PathsActor.RecheckRoutes());
      case NodeEffect.RecheckPath(var peer) -> paths.tell(new PathsActor.ProbeDirectPath(peer));
      case NodeEffect.AnnounceRelayFallback(var peer) ->
          replication.tell(new ReplicationActor.FellBackToRelay(peer));
      case NodeEffect.BindFabricAddress(var address) -> {
        replication.tell(new ReplicationActor.AddressAssigned(address));
        reports.tell(new ReportsActor.AddressAssigned(address));
      }
      case NodeEffect.SetReachablePeers(var peers) -> {
        replication.tell(new ReplicationActor.UpdateReachablePeers(peers));
        reports.tell(new ReportsActor.UpdateReachablePeers(peers));
      }
      case NodeEffect.SetObservedEndpoints(var peers) ->
          replication.tell(new ReplicationActor.EndpointsObserved(peers));
      case NodeEffect.PublishAuthorityRecords(var records) ->
          replication.tell(new ReplicationActor.PublishAuthorityRecords(records));
      case NodeEffect.UpdateReportingView(var view) ->
          reports.tell(new ReportsActor.UpdateView(view));
      case NodeEffect.EnqueueReports(var update) -> wiring.report(update);
      case NodeEffect.JoinAkkaCluster(var view) -> wiring.cluster(view, getContext().getSelf());
    }
  }

  private void updatePolicies(NodeEffect.UpdatePolicies update, long at) {
    if (policies == null) {
      policies = spawnLater(wiring::policies, "policies");
    }
    policies.tell(new PolicyActor.Update(update, at));
  }

  private <T> ActorRef<T> spawnLater(
      Function<Consumer<NodeInput>, Behavior<T>> behavior, String name) {
    var self = getContext().getSelf();
    return getContext()
        .spawn(
            supervised(behavior.apply(input -> self.tell(new InputReceived(input))), self),
            name,
            DispatcherSelector.fromConfig("selvedge.blocking"));
  }

  /**
   * Returns the services actor. It is spawned on first use, which is after the firewall and the
   * tunnels have been configured.
   */
  private ActorRef<ServicesActor.Command> services() {
    if (services == null) {
      services = spawnLater(wiring::services, "services");
    }
    return services;
  }
}
