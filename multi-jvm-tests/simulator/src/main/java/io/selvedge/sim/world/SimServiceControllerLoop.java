// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.core.NodeAgentEffect;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.services.ServiceController;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.paths.HealthProbeHistory;
import io.selvedge.plan.service.PeerHealthFlapDamper;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.sim.ike.OverlayPacket;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the production service controller on a simulated node and probes the node's peers, in place
 * of the service and health actors.
 */
final class SimServiceControllerLoop {
  private static final long PROBE_MILLIS = 1_000;

  private final SimNode node;
  private final Consumer<NodeAgentInputEvent> core;
  private final DriverOperationCounter ledger = new DriverOperationCounter();
  private final ServiceController controller;
  private final HealthProbeHistory probeHistory = new HealthProbeHistory();
  private Map<RecordSubjectId, PeerHealthFlapDamper.ProbeResult> probed = Map.of();
  private NodeAgentEffect.@Nullable UpdateServices lastUpdate;
  private @Nullable ServiceDnsSnapshot facts;
  private long latestGeneration;

  SimServiceControllerLoop(SimNode node, Consumer<NodeAgentInputEvent> core) {
    this.node = node;
    this.core = core;
    this.controller =
        new ServiceController(
            new ServiceController.Dependencies(
                true,
                node.host().services(),
                ledger,
                new NodeStatusRegistry(),
                core,
                now -> facts = now,
                node.clock(),
                node.clock()::monotonicMillis));
  }

  @Nullable ServiceDnsSnapshot dnsSnapshot() {
    return facts;
  }

  long operations() {
    return ledger.entries().values().stream().mapToLong(DriverOperationCounter.Entry::count).sum();
  }

  /**
   * Passes a service update to the controller. Nothing runs until the first service exists, so that
   * scenarios without services stay fast.
   */
  void onUpdate(NodeAgentEffect.UpdateServices update) {
    if (lastUpdate == null && update.services().isEmpty() && update.exports().isEmpty()) {
      return;
    }
    if (lastUpdate == null) {
      node.later(0, this::probe);
      node.podsChanged();
    }
    lastUpdate = update;
    controller.update(update);
    scheduleReconcile(1);
  }

  void podsChanged() {
    if (lastUpdate != null) {
      controller.updatePods(node.world().workloads().podsOf(node.number()));
      scheduleReconcile(1);
    }
  }

  private void scheduleReconcile(long millis) {
    long generation = ++latestGeneration;
    node.later(
        millis,
        () -> {
          if (generation == latestGeneration) {
            node.crashPoint().step();
            scheduleReconcile(controller.reconcile());
            node.world().observer().onServicesReconciled(node, Objects.requireNonNull(lastUpdate));
            node.world()
                .observer()
                .onDnsUpdated(
                    node, Objects.requireNonNull(lastUpdate), Objects.requireNonNull(facts));
          }
        });
  }

  private void probe() {
    node.later(PROBE_MILLIS, this::probe);
    var plan = Objects.requireNonNull(lastUpdate).plan();
    var own = plan.ownAddress();
    long now = node.clock().monotonicMillis();
    var peers = new HashMap<RecordSubjectId, PeerHealthFlapDamper.ProbeResult>();
    for (var peer : plan.peers().values()) {
      if (own != null
          && node.world()
              .packetTracer()
              .wouldAnswer(node.number(), own, peer.address(), OverlayPacket.Kind.ECHO)) {
        probeHistory.answered(peer.address(), 0, now);
      } else {
        probeHistory.missed(peer.address(), now);
      }
      peers.put(
          peer.peer(),
          new PeerHealthFlapDamper.ProbeResult(probeHistory.of(peer.address(), now).health(), 0));
    }
    if (!peers.equals(probed)) {
      probed = peers;
      core.accept(new NodeAgentInputEvent.PeersProbed(peers));
    }
  }
}
