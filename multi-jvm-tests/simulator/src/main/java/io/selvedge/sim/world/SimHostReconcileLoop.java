// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.core.NodeAgentEffect;
import io.selvedge.node.core.NodeAgentEffect.ReconcileKind;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.paths.PodTrafficIdleTracker;
import io.selvedge.node.paths.ProbeRateController;
import io.selvedge.node.paths.TunnelPathController;
import io.selvedge.node.reconcile.HostNetworkReconciler;
import io.selvedge.node.reconcile.HostReconcileStage;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.node.status.ComponentHeartbeats;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.TunnelFlightRecorder;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.sim.ike.OverlayPacket;
import io.selvedge.sim.ike.SimIpsecBackend;
import io.selvedge.sim.net.UdpEndpoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs the production reconciler and path controller on a simulated host, in place of the actors
 * that normally run them.
 */
final class SimHostReconcileLoop {
  private static final long TICK_MILLIS = 1_000;
  private static final long HEALTH_PROBE_MILLIS = 15_000;

  private final SimNode node;
  private final Consumer<NodeAgentInputEvent> core;
  private final DriverOperationCounter ledger = new DriverOperationCounter();
  private final HostNetworkReconciler reconciler;
  private final TunnelPathController paths;
  private final SimIkeProber ikeProber;
  private final SimNatTraversal traversal;
  private long hangsUntil;
  private long tracedOperations;
  private boolean pathsDue;

  SimHostReconcileLoop(SimNode node, Consumer<NodeAgentInputEvent> core) {
    this.node = node;
    this.core = core;
    var host = node.host();
    var key = SimNode.ikeKey(node.number());
    var relay = new SimIpsecBackend(host.relay(), key, host.relayFaults());
    var directDaemon = host.direct();
    var direct =
        directDaemon == null ? null : new SimIpsecBackend(directDaemon, key, host.directFaults());
    var endToEndDaemon = host.endToEnd();
    var endToEnd =
        endToEndDaemon == null
            ? null
            : new SimIpsecBackend(endToEndDaemon, key, host.directFaults());
    var stages = new ArrayList<HostReconcileStage<?>>();
    stages.add(HostReconcileStage.protective("routes", host.ip(), NodeNetworkPlan::ip));
    stages.add(HostReconcileStage.protective("filter", host.filter(), NodeNetworkPlan::filter));
    stages.add(HostReconcileStage.dependent("cni", host.cni(), NodeNetworkPlan::cni));
    stages.add(HostReconcileStage.dependent("ipsec", relay, NodeNetworkPlan::relay));
    if (direct != null) {
      stages.add(HostReconcileStage.dependent("ipsec-direct", direct, NodeNetworkPlan::direct));
    }
    if (endToEnd != null) {
      stages.add(
          HostReconcileStage.dependent("ipsec-end-to-end", endToEnd, NodeNetworkPlan::endToEnd));
    }
    var pathProbeRate = new ProbeRateController(node.clock()::monotonicMillis);
    reconciler =
        new HostNetworkReconciler(
            stages,
            ledger,
            new ActiveProblems(),
            new ComponentHeartbeats(node.clock()::monotonicMillis),
            node.clock());
    var connectorProbeRate = new ProbeRateController(node.clock()::monotonicMillis);
    ikeProber = new SimIkeProber(node);
    traversal = new SimNatTraversal(node);
    paths =
        new TunnelPathController(
            new TunnelPathController.Dependencies(
                relay,
                direct,
                endToEnd,
                host.paths(),
                ledger,
                new TunnelFlightRecorder(node.clock()::monotonicMillis),
                core,
                (source, tos, listener) ->
                    new SimProber(
                        node, source, tos, listener, pathProbeRate, SimProber.PATH_MILLIS),
                (source, _, listener) ->
                    new SimProber(
                        node, source, 0, listener, connectorProbeRate, SimProber.CONNECTOR_MILLIS),
                kind -> (source, _, listener) -> new SimProber(node, source, listener, kind),
                ikeProber::withListener,
                traversal::withListener,
                node.discovery(),
                node.usedPeers(),
                new ActiveProblems(),
                new PodTrafficIdleTracker(node.clock()::monotonicMillis),
                node.clock()),
            node.clock()::monotonicMillis,
            this::runPathTask);
    Stream.of(relay, direct, endToEnd)
        .filter(Objects::nonNull)
        .forEach(daemon -> {
          daemon.onChange(this::schedulePathReconcile);
          daemon.onReconnect(this::suspectDrift);
        });
  }

  /** Returns the number of operations applied to the host so far. */
  long operations() {
    return ledger.entries().values().stream().mapToLong(DriverOperationCounter.Entry::count).sum();
  }

  void hang(long millis) {
    hangsUntil = node.world().timeline().now() + millis;
  }

  private void suspectDrift() {
    node.later(0, () -> core.accept(new NodeAgentInputEvent.DriftSuspected()));
  }

  void reconcile(NodeAgentEffect.Reconcile pass) {
    long wait = hangsUntil - node.world().timeline().now();
    if (wait > 0) {
      node.later(wait, () -> reconcile(pass));
      return;
    }
    if (pass.kind() == ReconcileKind.REASONS_ONLY) {
      core.accept(new NodeAgentInputEvent.PlanApplied(pass.plan()));
      return;
    }
    try {
      boolean complete = reconciler.reconcile(pass.plan(), pass.kind() == ReconcileKind.DRIFT);
      traceOperations();
      if (!complete) {
        node.world().trace(node.number(), () -> "failed to apply part of the plan");
        core.accept(new NodeAgentInputEvent.PlanPartlyApplied(pass.plan()));
        return;
      }
      node.world().observer().onPlanApplied(node, pass.plan());
      core.accept(new NodeAgentInputEvent.PlanApplied(pass.plan()));
    } catch (IOException failed) {
      node.world().trace(node.number(), () -> "failed to apply the plan: " + failed.getMessage());
      core.accept(new NodeAgentInputEvent.ReconcileFailed());
    }
  }

  void updatePaths(NodeNetworkPlan plan) {
    if (paths.setPlan(plan)) {
      reconcilePaths();
    }
  }

  void recheckPaths() {
    paths.recheck();
    reconcilePaths();
  }

  void recheckPath(RecordSubjectId peer) {
    paths.recheck(peer);
  }

  /** Runs the path controller's periodic work and schedules the next run in one second. */
  void tick() {
    paths.tick();
    reconcilePaths();
    node.later(TICK_MILLIS, this::tick);
  }

  /** Sends the health probes by which a node notices that an on-demand peer is offline. */
  void probeOnDemandPeers() {
    var plan = paths.plan();
    for (var peer : plan == null ? List.<PeerTunnelPlan>of() : plan.peers().values()) {
      var onDemand = Objects.requireNonNull(plan).onDemand().peers().get(peer.peer());
      if (onDemand != null) {
        node.world()
            .packetTracer()
            .probe(
                node.number(),
                node.podCidr().gateway(),
                onDemand.pods().first().gateway(),
                OverlayPacket.Kind.POD,
                true);
      }
    }
    node.later(HEALTH_PROBE_MILLIS, this::probeOnDemandPeers);
  }

  private void runPathTask(BooleanSupplier task) {
    if (task.getAsBoolean()) {
      reconcilePaths();
    }
  }

  void onPeerPacket(IpAddress address) {
    paths.onPacket(address);
  }

  void onIkeProbeReply(IkeEndpoint probe) {
    ikeProber.receive(probe);
  }

  void onStunBinding(UdpEndpoint from, SimNatTraversal.Binding binding) {
    traversal.receive(from, binding);
  }

  private void schedulePathReconcile() {
    if (!pathsDue) {
      pathsDue = true;
      node.later(
          1,
          () -> {
            pathsDue = false;
            reconcilePaths();
          });
    }
  }

  private void reconcilePaths() {
    var pathPlan = paths.plan();
    if (pathPlan == null) {
      return;
    }
    try {
      paths.reconcile();
      traceOperations();
      node.world().observer().onPathsReconciled(node, pathPlan);
    } catch (IOException failed) {
      node.world().trace(node.number(), () -> "failed to reconcile paths: " + failed.getMessage());
    }
  }

  private void traceOperations() {
    long operations = operations();
    if (operations != tracedOperations) {
      tracedOperations = operations;
      node.world().trace(node.number(), () -> "host operations: " + causes());
    }
  }

  private String causes() {
    return ledger.entries().entrySet().stream()
        .map(each -> each.getKey() + " " + each.getValue().lastCause())
        .collect(Collectors.joining("; "));
  }
}
