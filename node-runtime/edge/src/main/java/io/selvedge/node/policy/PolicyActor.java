// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.policy;

import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.PreRestart;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.selvedge.driver.BridgePortPodResolver;
import io.selvedge.driver.NetworkPolicyRuleTable;
import io.selvedge.driver.RunningPodLister;
import io.selvedge.model.Problem;
import io.selvedge.node.core.NodeAgentEffect;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.services.LocalPodWatcher;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.NodeStatusRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The actor that runs the {@link PolicyController}. It has a dedicated thread, so that policies and
 * new pods do not wait for other work. Events that arrive while it is busy are coalesced.
 */
public final class PolicyActor extends AbstractBehavior<PolicyActor.Command> {
  /**
   * The delay before checking the rules after a foreign change. It lets the other program finish a
   * multi-step change, and limits the repair rate if that program keeps reverting the rules.
   */
  private static final Duration DRIFT_CHECK_DELAY = Duration.ofMillis(100);

  /** The messages that the policy actor accepts. */
  public sealed interface Command {}

  /**
   * Updates the records and the plan from which the rules are computed.
   *
   * @param at the time at which the records arrived, in monotonic nanoseconds
   */
  public record Update(NodeAgentEffect.UpdatePolicies update, long at) implements Command {}

  /** Reports that another program may have changed the rules, the bridge or the boot file. */
  public record DriftSuspected() implements Command {}

  private record PodsChanged(RunningPodLister.@Nullable Snapshot pods) implements Command {}

  private record PortsChanged() implements Command {}

  private record CheckDrift() implements Command {}

  private record Reconcile() implements Command {}

  /** The access to the host's rules and ports. */
  public interface HostAccess {
    /**
     * Opens the policy table. The callbacks run on any thread.
     *
     * @param touched runs when another program may have changed the table or the bridge
     * @param portsChanged runs when a port may have been added to the bridge or removed
     */
    NetworkPolicyRuleTable openTable(Runnable touched, Runnable portsChanged) throws IOException;

    BridgePortPodResolver openAttachments() throws IOException;
  }

  /** The dependencies of the {@link PolicyActor}. */
  public record Dependencies(
      HostAccess host,
      LocalPodWatcher pods,
      DriverOperationCounter ledger,
      NodeStatusRegistry statusRegistry,
      Consumer<NodeAgentInputEvent> core) {}

  private final TimerScheduler<Command> timers;
  private final Dependencies deps;
  private final NetworkPolicyRuleTable table;
  private final BridgePortPodResolver attachments;
  private final PolicyController controller;
  private final Consumer<RunningPodLister.@Nullable Snapshot> podListener;
  private final AtomicBoolean touched = new AtomicBoolean();
  private final AtomicBoolean portsChanged = new AtomicBoolean();
  private boolean scheduled;

  private PolicyActor(
      ActorContext<Command> context, TimerScheduler<Command> timers, Dependencies deps)
      throws IOException {
    super(context);
    this.timers = timers;
    this.deps = deps;
    var self = context.getSelf();
    this.podListener = pods -> self.tell(new PodsChanged(pods));
    this.table =
        deps.host()
            .openTable(
                once(touched, () -> self.tell(new DriftSuspected())),
                once(portsChanged, () -> self.tell(new PortsChanged())));
    this.attachments = deps.host().openAttachments();
    this.controller =
        new PolicyController(
            new PolicyController.Dependencies(
                table,
                attachments,
                deps.ledger(),
                deps.statusRegistry(),
                deps.core(),
                InstantSource.system(),
                System::nanoTime));
    deps.statusRegistry().setPolicyDrops(controller::droppedPackets);
  }

  /** Returns a task that sets a flag, and runs the action if the flag was not set. */
  private static Runnable once(AtomicBoolean flag, Runnable action) {
    return () -> {
      if (flag.compareAndSet(false, true)) {
        action.run();
      }
    };
  }

  public static Behavior<Command> create(Dependencies deps) {
    return Behaviors.setup(
        context -> Behaviors.withTimers(timers -> new PolicyActor(context, timers, deps)));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(
            Update.class,
            message -> runAndReconcile(() -> controller.update(message.update(), message.at())))
        .onMessage(
            PodsChanged.class,
            running -> runAndReconcile(() -> controller.updatePods(running.pods())))
        .onMessage(PortsChanged.class, _ -> runAndReconcile(() -> {}))
        .onMessage(DriftSuspected.class, _ -> onDriftSuspected())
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

  private Behavior<Command> onDriftSuspected() {
    if (!timers.isTimerActive(new CheckDrift())) {
      timers.startSingleTimer(new CheckDrift(), DRIFT_CHECK_DELAY);
    }
    return this;
  }

  private void checkDrift() {
    touched.set(false);
    controller.checkDrift();
  }

  private Behavior<Command> onReconcile() {
    scheduled = false;
    if (portsChanged.getAndSet(false)) {
      controller.portsChanged();
    }
    deps.statusRegistry().heartbeats().beat(PolicyController.COMPONENT);
    timers.startSingleTimer(new Reconcile(), Duration.ofMillis(controller.reconcile()));
    deps.statusRegistry().heartbeats().markIdle(PolicyController.COMPONENT);
    if (controller.needsPods()) {
      deps.pods().add(podListener);
    } else {
      deps.pods().remove(podListener);
    }
    return this;
  }

  private Behavior<Command> onFailure() {
    deps.statusRegistry().heartbeats().markIdle(PolicyController.COMPONENT);
    deps.statusRegistry()
        .problems()
        .set(PolicyController.COMPONENT, Problem.error("internal error", "see the node's log"));
    return stop();
  }

  private Behavior<Command> stop() {
    deps.statusRegistry().setPolicyDrops(Map::of);
    deps.pods().remove(podListener);
    table.close();
    attachments.close();
    return this;
  }
}
