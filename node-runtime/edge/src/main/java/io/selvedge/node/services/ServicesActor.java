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
import io.selvedge.driver.RunningPodLister;
import io.selvedge.driver.ServiceLoadBalancerTable;
import io.selvedge.model.Problem;
import io.selvedge.node.core.NodeAgentEffect;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The actor that runs the {@link ServiceController}. It has a dedicated thread, so that endpoint
 * changes do not wait for the host's reconcile pass. Updates that arrive while it is busy are
 * coalesced.
 */
public final class ServicesActor extends AbstractBehavior<ServicesActor.Command> {
  /**
   * The delay before checking the rules after a foreign change. It lets the other program finish a
   * multi-step change, and limits the repair rate if that program keeps reverting the rules.
   */
  private static final Duration DRIFT_CHECK_DELAY = Duration.ofMillis(100);

  /** The messages that the services actor accepts. */
  public sealed interface Command {}

  /** Updates the services, view, plan and probe results from which the rules are computed. */
  public record Update(NodeAgentEffect.UpdateServices update) implements Command {}

  private record PodsChanged(RunningPodLister.@Nullable Snapshot pods) implements Command {}

  private record NftTableModified() implements Command {}

  private record CheckDrift() implements Command {}

  private record Reconcile() implements Command {}

  /** A factory for the service table. */
  @FunctionalInterface
  public interface TableFactory {
    /**
     * Opens the service table. The {@code touched} callback runs, on any thread, when another
     * program may have changed the table.
     */
    ServiceLoadBalancerTable open(Runnable touched) throws IOException;
  }

  /**
   * The dependencies of the {@link ServicesActor}.
   *
   * @param rulesEnabled whether the node programs service rules; it publishes its pods in either
   *     case
   */
  public record Dependencies(
      boolean rulesEnabled,
      TableFactory tables,
      LocalPodWatcher pods,
      DriverOperationCounter ledger,
      NodeStatusRegistry statusRegistry,
      Consumer<NodeAgentInputEvent> core,
      Consumer<ServiceDnsSnapshot> dns) {}

  private final TimerScheduler<Command> timers;
  private final Dependencies deps;
  private final ServiceLoadBalancerTable table;
  private final ServiceController controller;
  private final HealthCheckServer healthChecks;
  private final AtomicBoolean touched = new AtomicBoolean();
  private final Consumer<RunningPodLister.@Nullable Snapshot> podListener;
  private boolean scheduled;

  private ServicesActor(
      ActorContext<Command> context, TimerScheduler<Command> timers, Dependencies deps)
      throws IOException {
    super(context);
    this.timers = timers;
    this.deps = deps;
    this.healthChecks = new HealthCheckServer(deps.statusRegistry().problems());
    var self = context.getSelf();
    this.podListener = pods -> self.tell(new PodsChanged(pods));
    this.table =
        deps.tables()
            .open(() -> {
              if (touched.compareAndSet(false, true)) {
                self.tell(new NftTableModified());
              }
            });
    this.controller =
        new ServiceController(
            new ServiceController.Dependencies(
                deps.rulesEnabled(),
                table,
                deps.ledger(),
                deps.statusRegistry(),
                deps.core(),
                deps.dns(),
                InstantSource.system(),
                MonotonicClock::nowMillis));
  }

  public static Behavior<Command> create(Dependencies deps) {
    return Behaviors.setup(
        context -> Behaviors.withTimers(timers -> new ServicesActor(context, timers, deps)));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(
            Update.class, message -> runAndReconcile(() -> controller.update(message.update())))
        .onMessage(
            PodsChanged.class,
            running -> runAndReconcile(() -> controller.updatePods(running.pods())))
        .onMessage(NftTableModified.class, _ -> onTableModified())
        .onMessage(CheckDrift.class, _ -> runAndReconcile(this::checkDrift))
        .onMessage(Reconcile.class, _ -> onReconcile())
        .onSignal(PreRestart.class, _ -> onFailure())
        .onSignal(PostStop.class, _ -> stop())
        .build();
  }

  private Behavior<Command> runAndReconcile(Runnable update) {
    update.run();
    if (!scheduled) {
      scheduled = true;
      getContext().getSelf().tell(new Reconcile());
    }
    return this;
  }

  private Behavior<Command> onTableModified() {
    timers.startSingleTimer(new CheckDrift(), DRIFT_CHECK_DELAY);
    return this;
  }

  private void checkDrift() {
    touched.set(false);
    controller.checkDrift();
  }

  private Behavior<Command> onReconcile() {
    scheduled = false;
    deps.statusRegistry().heartbeats().beat(ServiceController.COMPONENT);
    timers.startSingleTimer(new Reconcile(), Duration.ofMillis(controller.reconcile()));
    healthChecks.update(controller.healthChecks());
    deps.statusRegistry().heartbeats().markIdle(ServiceController.COMPONENT);
    if (controller.isServing()) {
      deps.pods().add(podListener);
    }
    deps.pods().offline(controller.isOffline());
    return this;
  }

  private Behavior<Command> onFailure() {
    deps.statusRegistry().heartbeats().markIdle(ServiceController.COMPONENT);
    deps.statusRegistry()
        .problems()
        .set(ServiceController.COMPONENT, Problem.error("internal error", "see the node's log"));
    return stop();
  }

  private Behavior<Command> stop() {
    table.close();
    healthChecks.close();
    deps.pods().remove(podListener);
    return this;
  }
}
