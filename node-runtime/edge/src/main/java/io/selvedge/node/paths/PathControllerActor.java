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
import io.selvedge.driver.IpsecBackend;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.timer.AdaptiveTicker;
import io.selvedge.node.timer.TunnelPollingThrottle;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.NodeNetworkPlan;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link TunnelPathController}. Triggers a reconciliation on every IKE daemon event, on
 * every probe reply that may change a path, and once per second, or less often while the node is
 * idle. The actor has its own thread and its own IPsec backend.
 */
public final class PathControllerActor extends AbstractBehavior<PathControllerActor.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(PathControllerActor.class);
  private static final Duration TICK = Duration.ofSeconds(1);

  /**
   * The peer count up to which events are reconciled immediately even on an overloaded host,
   * because the reconciliation is cheap.
   */
  private static final int IMMEDIATE_MAX_PEERS = 4;

  /** A message that the {@link PathControllerActor} accepts. */
  public sealed interface Command {}

  /** Reports that a plan has been applied to the host, so that its paths must be reconciled. */
  public record PlanApplied(NodeNetworkPlan plan) implements Command {}

  /** Requests that the path routes be read again, because another program may have changed them. */
  public record RecheckRoutes() implements Command {}

  /** Requests an immediate probe of the direct path to a peer, because the path may be down. */
  public record ProbeDirectPath(RecordSubjectId peer) implements Command {}

  /** Sets the path MTU to a peer, in bytes. A value of 0 removes the limit. */
  public record SetPathMtu(IpAddress peer, int mtu) implements Command {}

  /** Reports the result of a health probe to the pod network behind a connector. */
  public record PodNetworkProbed(IpAddress connector, boolean answered) implements Command {}

  /** Delivers a probe result as a task that returns whether a reconciliation is needed. */
  private record ProbeResult(BooleanSupplier task) implements Command {}

  /** Reports a packet that may need a tunnel to the peer with this address. */
  private record PeerPacket(IpAddress address) implements Command {}

  /** Requests a reconciliation. */
  private record Reconcile() implements Command {}

  /** Runs one reconciliation for all messages that precede it in the mailbox. */
  private record RunReconcile() implements Command {}

  private record Tick() implements Command {}

  private final ActorRef<Command> self;
  private final AdaptiveTicker<Command> ticker;
  private final TunnelPathController controller;
  private final NodeStatusRegistry statusRegistry;
  private final BooleanSupplier busy;
  private final LongSupplier millis;
  private final IpsecBackend relay;
  private final boolean connector;
  private final TunnelPollingThrottle throttle = new TunnelPollingThrottle();
  private boolean postponed;
  private boolean runQueued;
  private boolean runEndsTick;

  /**
   * Whether a reconciliation request is already queued, so that a burst of events causes only one
   * reconciliation.
   */
  private final AtomicBoolean pending = new AtomicBoolean();

  private PathControllerActor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      TunnelPathController.Dependencies deps,
      NodeStatusRegistry statusRegistry,
      BooleanSupplier busy,
      LongSupplier millis) {
    super(context);
    this.statusRegistry = statusRegistry;
    this.busy = busy;
    this.millis = millis;
    this.relay = deps.relay();
    this.connector = deps.direct() == null;
    ticker = new AdaptiveTicker<>(context, timers, new Tick(), TICK, AdaptiveTicker.IDLE_INTERVAL);
    self = context.getSelf();
    controller = new TunnelPathController(deps, millis, task -> self.tell(new ProbeResult(task)));
    statusRegistry.peerPackets().set(address -> self.tell(new PeerPacket(address)));
    Stream.of(deps.relay(), deps.direct(), deps.endToEnd())
        .filter(Objects::nonNull)
        .forEach(daemon -> daemon.onChange(this::requestReconcile));
  }

  /**
   * Creates the behavior of the actor that reconciles paths.
   *
   * @param busy reports whether the host is overloaded, in which case paths are reconciled only
   *     once per second
   * @param millis a monotonic clock
   */
  public static Behavior<Command> create(
      TunnelPathController.Dependencies deps,
      NodeStatusRegistry statusRegistry,
      BooleanSupplier busy,
      LongSupplier millis) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers ->
            new PathControllerActor(context, timers, deps, statusRegistry, busy, millis)));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(
            PlanApplied.class, applied -> controller.setPlan(applied.plan()) ? reconcile() : this)
        .onMessage(ProbeResult.class, this::onProbeResult)
        .onMessage(
            PeerPacket.class,
            packet -> {
              controller.onPacket(packet.address());
              return this;
            })
        .onMessage(Reconcile.class, _ -> onReconcile())
        .onMessage(RunReconcile.class, _ -> onRunReconcile())
        .onMessage(RecheckRoutes.class, _ -> onRecheck())
        .onMessage(ProbeDirectPath.class, this::onRecheck)
        .onMessage(SetPathMtu.class, this::onSetPathMtu)
        .onMessage(PodNetworkProbed.class, this::onPodsProbed)
        .onMessage(Tick.class, _ -> onTick())
        .onSignal(PreRestart.class, _ -> stop())
        .onSignal(PostStop.class, _ -> stop())
        .build();
  }

  /** Queues a reconciliation unless a request is already queued. May be called from any thread. */
  private void requestReconcile() {
    if (pending.compareAndSet(false, true)) {
      self.tell(new Reconcile());
    }
  }

  private Behavior<Command> onReconcile() {
    if (controller.hasClusterPathChanged()) {
      return reconcile();
    }
    if (!throttle.isDue(millis.getAsLong())) {
      return this; // The request stays pending, so no new request is queued before the next
      // tick.
    }
    if (controller.paths().size() > IMMEDIATE_MAX_PEERS
        && !controller.isComparing()
        && busy.getAsBoolean()) {
      controller.forceNextReconcile();
      return wakeUnlessIdle();
    }
    return reconcile();
  }

  private Behavior<Command> onProbeResult(ProbeResult result) {
    boolean queued = controller.hasClusterPathChanged();
    if (result.task().getAsBoolean()) {
      if (!queued && controller.hasClusterPathChanged()) {
        pending.set(false); // A pending request may have been postponed to the next tick.
      }
      requestReconcile();
    }
    return wakeUnlessIdle();
  }

  private Behavior<Command> wakeUnlessIdle() {
    if (!controller.isIdle()) {
      ticker.wake();
    }
    return this;
  }

  private Behavior<Command> onRecheck() {
    controller.recheck();
    return reconcile();
  }

  private Behavior<Command> onRecheck(ProbeDirectPath request) {
    controller.recheck(request.peer());
    return this;
  }

  private Behavior<Command> onSetPathMtu(SetPathMtu request) {
    controller.setPathMtu(request.peer(), request.mtu());
    return reconcile();
  }

  private Behavior<Command> onPodsProbed(PodNetworkProbed probe) {
    controller.podsProbed(probe.connector(), probe.answered());
    return wakeUnlessIdle();
  }

  private Behavior<Command> onTick() {
    controller.tick();
    statusRegistry.heartbeats().beat("paths");
    long now = millis.getAsLong();
    boolean quiet = controller.isSettled() && !statusRegistry.floodDetector().hasOffenders();
    if (postponed
        || pending.get()
        || throttle.isSafetyCheckDue(now)
        || (throttle.isRoutineDue(now) && (!quiet || relay.needsPolling()))) {
      runEndsTick = true;
      return reconcile();
    }
    ticker.endTick(controller.isIdle());
    return this;
  }

  /**
   * Reconciles after the messages that are already queued. If each of them did so itself, an
   * overloaded host would fall ever further behind, and act on outdated plans and probes.
   */
  private Behavior<Command> reconcile() {
    if (!runQueued) {
      runQueued = true;
      self.tell(new RunReconcile());
    }
    return this;
  }

  private Behavior<Command> onRunReconcile() {
    runQueued = false;
    reconcileIfDue();
    if (runEndsTick) {
      runEndsTick = false;
      ticker.endTick(controller.isIdle());
      return this;
    }
    return wakeUnlessIdle();
  }

  private void reconcileIfDue() {
    pending.set(false);
    long startedAt = millis.getAsLong();
    postponed = !throttle.isDue(startedAt) && !controller.hasClusterPathChanged();
    if (controller.plan() == null || postponed) {
      return;
    }
    boolean succeeded = true;
    try {
      controller.reconcile();
      statusRegistry.problems().clear("paths");
    } catch (IOException failed) {
      succeeded = false;
      LOG.debug("failed to reconcile paths; retrying in one second", failed);
      statusRegistry.problems().set("paths", Problem.error(TextFormatting.message(failed)));
    }
    var paths = controller.paths();
    long established =
        paths.values().stream().filter(path -> path.state() == PeerPath.State.UP).count();
    throttle.recordPoll(connector ? established : 0, startedAt, millis.getAsLong());
    statusRegistry.publish(
        new NodeStatusRegistry.PeerPaths(paths, succeeded && established == paths.size()));
    statusRegistry.publish(new NodeStatusRegistry.RemoteClusterPaths(controller.clusterPaths()));
  }

  private Behavior<Command> stop() {
    controller.close();
    return this;
  }
}
