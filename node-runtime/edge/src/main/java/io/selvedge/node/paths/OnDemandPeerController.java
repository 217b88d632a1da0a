// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.select.PeerUsageTracker;
import io.selvedge.paths.select.TunnelPathSelector;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.OnDemandPeers;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.PeerUsage;
import io.selvedge.plan.PlanEntryExplanation;
import io.selvedge.plan.PlannedHostResource;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * Runs the {@link PeerUsageTracker} for a {@link TunnelPathController}, and reports and stores its
 * results. Not thread-safe.
 */
final class OnDemandPeerController {
  /** The largest error of a stored time of use, which limits the writes to the disk. */
  private static final long PRECISION_MILLIS = 3_600_000;

  private static final PlanEntryExplanation REASON =
      new PlanEntryExplanation("a packet connects a peer that has no tunnel", List.of());

  private final TunnelPathController.Dependencies deps;
  private final TunnelPathSelector logic;
  private final LongSupplier millis;
  private final PeerUsageTracker tracker;
  private PeerUsage usage;
  private Map<RecordSubjectId, Long> saved;

  OnDemandPeerController(
      TunnelPathController.Dependencies deps, TunnelPathSelector logic, LongSupplier millis) {
    this.deps = deps;
    this.logic = logic;
    this.millis = millis;
    long now = millis.getAsLong();
    saved = shifted(deps.usedPeers().load(), now - deps.clock().millis());
    tracker = new PeerUsageTracker(saved, now);
    usage = tracker.usage();
    deps.core().accept(new NodeAgentInputEvent.PeerUsageChanged(usage));
  }

  /** See {@link PeerUsageTracker#onPacket}. */
  List<IkeEndpoint> onPacket(NodeNetworkPlan plan, IpAddress address) {
    var probes = tracker.onPacket(plan.onDemand(), address, logic.isIsolated(), millis.getAsLong());
    report();
    return probes;
  }

  /** Advances the tracker, and returns the names of the peers that are about to leave the plan. */
  List<String> step(NodeNetworkPlan plan, IkeSaAndRouteSnapshot observed) {
    long now = millis.getAsLong();
    tracker.step(plan, peer -> logic.link(peer, observed, now), logic.isIsolated(), now);
    report();
    return plan.peers().values().stream()
        .filter(
            peer -> plan.onDemand().contains(peer.peer()) && !usage.wanted().contains(peer.peer()))
        .map(PeerTunnelPlan::name)
        .toList();
  }

  /** Adds the {@link OnDemandPeers#routes}, which lead to the IKE daemon if it can hold packets. */
  void addRoutes(NodeNetworkPlan plan, Map<String, PlannedHostResource<KernelIpResource>> routes) {
    var planned = plan.onDemand().routes();
    var daemon = deps.endToEnd();
    boolean held = !planned.isEmpty() && daemon != null && daemon.holdsPackets();
    for (var each : planned) {
      var route = held ? each.withDevice(HostNetworkSettings.END_TO_END_DEVICE) : each;
      routes.put(route.key(), new PlannedHostResource<>(route, REASON));
    }
  }

  /** Stores the used peers if they have changed. It may wait for the disk. */
  void save(NodeNetworkPlan plan) {
    var lastUses = tracker.lastUses(plan.onDemand());
    if (!lastUses.keySet().equals(saved.keySet())
        || lastUses.entrySet().stream()
            .anyMatch(each ->
                Math.abs(each.getValue() - saved.getOrDefault(each.getKey(), 0L))
                    >= PRECISION_MILLIS)) {
      saved = lastUses;
      deps.usedPeers().save(shifted(lastUses, deps.clock().millis() - millis.getAsLong()));
    }
  }

  private void report() {
    var latest = tracker.usage();
    if (!latest.equals(usage)) {
      usage = latest;
      deps.core().accept(new NodeAgentInputEvent.PeerUsageChanged(latest));
    }
  }

  private static Map<RecordSubjectId, Long> shifted(Map<RecordSubjectId, Long> times, long by) {
    var shifted = new TreeMap<>(times);
    shifted.replaceAll((_, at) -> at + by);
    return shifted;
  }
}
