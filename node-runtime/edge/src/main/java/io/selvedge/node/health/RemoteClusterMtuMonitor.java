// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.CommandRunner;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.RemoteClusterPathPlan;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Measures the path MTU of the tunnels to the connectors and edges of other clusters, which have no
 * health probes. Not thread-safe.
 */
final class RemoteClusterMtuMonitor {
  private static final String WARNING = "cluster-mtu";

  private final CommandRunner host;
  private final NodeStatusRegistry status;
  private final Consumer<NodeAgentInputEvent> core;
  private final PathMtuTracker mtus;

  RemoteClusterMtuMonitor(
      CommandRunner host,
      NodeStatusRegistry status,
      Consumer<NodeAgentInputEvent> core,
      BooleanSupplier idle) {
    this.host = host;
    this.status = status;
    this.core = core;
    // The packet counts of these tunnels are not recorded, so any traffic of the node counts.
    this.mtus = new PathMtuTracker(_ -> !idle.getAsBoolean());
  }

  boolean isDue(NodeNetworkPlan plan) {
    return working(plan).keySet().stream()
        .anyMatch(path -> mtus.isDue(path, MonotonicClock.nowMillis()));
  }

  /** Requests the measurements that are due, and reports the tunnels with a small MTU. */
  void request(NodeNetworkPlan plan, DiagnosisQueue tasks) {
    var planned = new TreeSet<String>();
    plan.clusterPaths().tunnels().forEach(tunnel -> planned.add(tunnel.id()));
    plan.clusterPaths().edges().values().forEach(edge -> planned.add(edge.name()));
    mtus.retain(planned);
    working(plan)
        .forEach((path, ends) -> {
          if (mtus.isDue(path, MonotonicClock.nowMillis())) {
            tasks.request(
                false,
                mtus.measuredAt(path),
                () -> {
                  mtus.markStarted(path, MonotonicClock.nowMillis());
                  return () -> PathMtuSearch.ofTunnel(ends);
                },
                result -> {
                  if (mtus.store(path, result, MonotonicClock.nowMillis())) {
                    core.accept(
                        new NodeAgentInputEvent.PathMtuMeasured(ends.target(), result.tunnel()));
                  }
                });
          }
        });
    planned.removeIf(peer -> mtus.tunnelFault(peer) == null);
    status
        .problems()
        .set(
            WARNING,
            planned.isEmpty()
                ? null
                : Problem.warning(
                    "the tunnel to %s passes only %d bytes"
                        .formatted(planned.first(), mtus.tunnelMtu(planned.first())),
                    "for more throughput, raise the MTU of the network between the clusters"));
  }

  /** Returns the tunnels that are in use. A new remote endpoint counts as a new path. */
  private Map<PeerPath, ProbeTarget> working(NodeNetworkPlan plan) {
    var tunnels = new HashMap<PeerPath, ProbeTarget>();
    var planned = plan.clusterPaths();
    for (var cluster : status.clusters().paths().values()) {
      var remote = planned.clusters().get(cluster.name());
      for (var tunnel :
          remote == null ? List.<RemoteClusterPathPlan.Tunnel>of() : remote.tunnels()) {
        cluster.tunnels().stream()
            .filter(each -> each.healthy() && each.connector().equals(tunnel.connector()))
            .forEach(each ->
                add(
                    tunnel.id(),
                    each.endpoint(),
                    planned.controlAddress(),
                    tunnel.address(),
                    tunnels));
      }
      for (var edge : cluster.edges()) {
        var peer = planned.edges().get(edge.edge());
        var route = peer == null ? null : peer.probedRoute();
        if (peer != null && route != null) {
          add(peer.name(), edge.endpoint(), route.source(), peer.address(), tunnels);
        }
      }
    }
    return tunnels;
  }

  private void add(
      String name,
      @Nullable IkeEndpoint endpoint,
      @Nullable IpAddress from,
      IpAddress to,
      Map<PeerPath, ProbeTarget> tunnels) {
    if (endpoint != null && from != null) {
      var path =
          new PeerPath(
              name,
              PeerPath.State.UP,
              PeerPath.PathType.DIRECT,
              List.of(),
              List.of(),
              endpoint.hashCode(),
              PeerPath.Details.NONE);
      tunnels.put(path, new ProbeTarget(new ProbeSource(from, host), to));
    }
  }
}
