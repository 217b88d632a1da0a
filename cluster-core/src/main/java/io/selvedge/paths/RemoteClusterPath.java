// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.RemoteClusterRoutes;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The current path from a node to a remote cluster, for the node's status.
 *
 * @param route the route of this connector, or of the own connector to which this node sends
 * @param via the own connector or the host's connector that forwards the traffic; null if this node
 *     sends directly to the remote cluster, or has no path
 * @param problem the reason why the cluster is down; null if it is reachable
 * @param tunnels this connector's tunnels to the cluster's connectors; empty on other nodes
 * @param edges on an edge, its paths to the edges of the cluster with which it shares a Community
 */
public record RemoteClusterPath(
    String name,
    RemoteClusterRoutes.Route route,
    @Nullable String via,
    @Nullable String problem,
    List<Tunnel> tunnels,
    List<RemoteClusterEdgePath> edges) {

  public RemoteClusterPath {
    tunnels = List.copyOf(tunnels);
    edges = List.copyOf(edges);
  }

  /** Returns a copy with those of the given paths that lead to this cluster. */
  public RemoteClusterPath withEdges(List<RemoteClusterEdgePath> all) {
    var own = all.stream().filter(each -> each.edge().cluster().equals(name)).toList();
    return new RemoteClusterPath(name, route, via, problem, tunnels, own);
  }

  /**
   * The state of the tunnel to one remote connector.
   *
   * @param endpoint the underlay address and port of the remote connector; null unless the tunnel
   *     is established
   * @param healthy whether the remote connector responds to probes through the tunnel
   */
  public record Tunnel(
      String connector, @Nullable IkeEndpoint endpoint, boolean healthy, boolean postQuantum) {}
}
