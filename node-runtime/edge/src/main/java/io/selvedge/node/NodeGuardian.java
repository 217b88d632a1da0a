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
import io.selvedge.model.Report;
import io.selvedge.node.core.NodeAgentEffect;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.core.NodeAgentStateMachine;
import io.selvedge.node.health.PeerHealthProbeActor;
import io.selvedge.node.paths.PathControllerActor;
import io.selvedge.node.policy.PolicyActor;
import io.selvedge.node.replication.ReplicationActor;
import io.selvedge.node.report.ReportOutboxActor;
import io.selvedge.node.services.ServicesActor;
import io.selvedge.node.status.ChangeLatencyTracker;
import io.selvedge.node.uplinks.UplinksActor;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.replication.index.RecordIndexEntry;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The guardian actor of the node agent. It supervises the agent's other actors, passes their events
 * to {@link NodeAgentStateMachine}, and dispatches the resulting effects to them.
 */
final class NodeGuardian extends AbstractBehavior<NodeGuardian.Message> {
  sealed interface Message {}

  /**
   * A message that delivers one input event to {@link NodeAgentStateMachine}.
   *
   * @param at the time of the event, in monotonic nanoseconds
   */
  record InputReceived(NodeAgentInputEvent input, long at) implements Message {
    InputReceived(NodeAgentInputEvent input) {
      this(input, System.nanoTime());
    }
  }

  /** A request for the stored records that match a filter. */
  record GetRecords(
      Predicate<RecordIndexEntry> filter, CompletableFuture<List<SignedRecord>> answer)
      implements Message {}

  /**
   * Provides the behaviors of the guardian's child actors, and the callbacks for effects that no
   * actor handles. The child actors send their events to the given {@code core} consumer.
   */
  interface ChildActorFactory {
    Behavior<ReplicationActor.Command> replication(Consumer<NodeAgentInputEvent> core);

    Behavior<NodeAgentEffect.Reconcile> reconciler(Consumer<NodeAgentInputEvent> core);

    Behavior<PathControllerActor.Command> paths(Consumer<NodeAgentInputEvent> core);

    Behavior<PeerHealthProbeActor.Command> health(Consumer<NodeAgentInputEvent> core);

    Behavior<ServicesActor.Command> services(Consumer<NodeAgentInputEvent> core);

    Behavior<PolicyActor.Command> policies(Consumer<NodeAgentInputEvent> core);

    Behavior<ReportOutboxActor.Command> reports(Consumer<NodeAgentInputEvent> core);

    /**
     * Returns the behavior of the uplink actor, or null if the node leaves the choice of uplink to
     * the host's routes.
     */
    @Nullable Behavior<UplinksActor.Tick> uplinks(Consumer<NodeAgentInputEvent> core);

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
    void onPlanned(TrustedFabricView view, NodeNetworkPlan plan);

    /** Queues reports for the authority. Never blocks. */
    void report(List<Report> reports);

    /**
     * Starts or updates the node's Akka cluster member. Called once the node's fabric address is
     * assigned to the host, and then whenever the view (the trusted state from the records)
     * changes.
     */
    void cluster(TrustedFabricView view, ActorRef<Message> guardian);
  }

  private final TimerScheduler<Message> timers;
  private final NodeAgentStateMachine core;
  private final ChildActorFactory wiring;
  private final ActorRef<ReplicationActor.Command> replication;
  private final ActorRef<NodeAgentEffect.Reconcile> reconciler;
  private final ActorRef<PathControllerActor.Command> paths;
  private final ActorRef<PeerHealthProbeActor.Command> health;
  private final ActorRef<ReportOutboxActor.Command> reports;
  private @Nullable ActorRef<ServicesActor.Command> services;
  private @Nullable ActorRef<PolicyActor.Command> policies;

  private NodeGuardian(
      ActorContext<Message> context,
      TimerScheduler<Message> timers,
      NodeAgentStateMachine core,
      ChildActorFactory wiring) {
    super(context);
    this.timers = timers;
    this.core = core;
    this.wiring = wiring;
    var blocking = DispatcherSelector.fromConfig("selvedge.blocking");
    var self = context.getSelf();
    Consumer<NodeAgentInputEvent> event = input -> self.tell(new InputReceived(input));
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
        new InputReceived(new NodeAgentInputEvent.RepublishDue()),
        NodeAgentStateMachine.REPUBLISH_INTERVAL);
  }

  static Behavior<Message> create(NodeAgentStateMachine core, ChildActorFactory wiring) {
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
          guardian.tell(new InputReceived(new NodeAgentInputEvent.ComponentStarted()));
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
    if (policies != null && event.input() instanceof NodeAgentInputEvent.DriftSuspected) {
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
  private void trackLatency(InputReceived event, @Nullable NodeNetworkPlan before) {
    switch (event.input()) {
      case NodeAgentInputEvent.PlanApplied _ -> wiring.changes().passSucceeded(event.at());
      case NodeAgentInputEvent.PlanPartlyApplied _, NodeAgentInputEvent.ReconcileFailed _ ->
          wiring.changes().passFailed();
      default -> {}
    }
    if (core.desiredPlan() != before) {
      wiring.changes().planned(event.at());
    }
  }

  private Behavior<Message> onGetRecords(GetRecords request) {
    replication.tell(new ReplicationActor.GetRecords(request.filter(), request.answer()));
    return this;
  }

  private void perform(NodeAgentEffect effect, long at) {
    switch (effect) {
      case NodeAgentEffect.Reconcile pass -> {
        wiring.changes().passStarted();
        reconciler.tell(pass);
      }
      case NodeAgentEffect.ScheduleResync(var pause) ->
          timers.startSingleTimer(
              "look", new InputReceived(new NodeAgentInputEvent.ResyncDue()), pause);
      case NodeAgentEffect.UpdatePaths(var plan) -> {
        paths.tell(new PathControllerActor.PlanApplied(plan));
        health.tell(new PeerHealthProbeActor.PlanApplied(plan));
      }
      case NodeAgentEffect.UpdatePolicies update -> updatePolicies(update, at);
      case NodeAgentEffect.UpdateServices update ->
          services().tell(new ServicesActor.Update(update));
      case NodeAgentEffect.PublishLocalRecord(var payload) ->
          replication.tell(new ReplicationActor.PublishLocalRecord(payload));
      case NodeAgentEffect.PublishExports(var parts) ->
          replication.tell(new ReplicationActor.PublishExports(parts));
      case NodeAgentEffect.SetRemoteConnectors(var reachable) ->
          replication.tell(new ReplicationActor.UpdateRemoteConnectors(reachable));
      case NodeAgentEffect.SetPlanningFault(var cause) -> wiring.onPlanFailure(cause);
      case NodeAgentEffect.WarnAddressOverlaps(var prefixes) -> wiring.onOverlap(prefixes);
      case NodeAgentEffect.SetPathMtu(var peer, var mtu) ->
          paths.tell(new PathControllerActor.SetPathMtu(peer, mtu));
      case NodeAgentEffect.DeliverForwardingProbeResult(var connector, var answered) ->
          paths.tell(new PathControllerActor.PodNetworkProbed(connector, answered));
      case NodeAgentEffect.RecheckPaths _ -> paths.tell(new PathControllerActor.RecheckRoutes());
      case NodeAgentEffect.RecheckPath(var peer) ->
          paths.tell(new PathControllerActor.ProbeDirectPath(peer));
      case NodeAgentEffect.AnnounceRelayFallback(var peer) ->
          replication.tell(new ReplicationActor.FellBackToRelay(peer));
      case NodeAgentEffect.BindFabricAddress(var address) -> {
        replication.tell(new ReplicationActor.AddressAssigned(address));
        reports.tell(new ReportOutboxActor.AddressAssigned(address));
      }
      case NodeAgentEffect.SetReachablePeers(var peers) -> {
        replication.tell(new ReplicationActor.UpdateReachablePeers(peers));
        reports.tell(new ReportOutboxActor.UpdateReachablePeers(peers));
      }
      case NodeAgentEffect.SetObservedEndpoints(var peers) ->
          replication.tell(new ReplicationActor.EndpointsObserved(peers));
      case NodeAgentEffect.PublishAuthorityRecords(var records) ->
          replication.tell(new ReplicationActor.PublishAuthorityRecords(records));
      case NodeAgentEffect.UpdateReportingView(var view) ->
          reports.tell(new ReportOutboxActor.UpdateView(view));
      case NodeAgentEffect.EnqueueReports(var update) -> wiring.report(update);
      case NodeAgentEffect.JoinAkkaCluster(var view) ->
          wiring.cluster(view, getContext().getSelf());
    }
  }

  private void updatePolicies(NodeAgentEffect.UpdatePolicies update, long at) {
    if (policies == null) {
      policies = spawnLater(wiring::policies, "policies");
    }
    policies.tell(new PolicyActor.Update(update, at));
  }

  private <T> ActorRef<T> spawnLater(
      Function<Consumer<NodeAgentInputEvent>, Behavior<T>> behavior, String name) {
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
