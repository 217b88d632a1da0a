// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.model.Problem;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.IkeWorkerDaemon;
import org.jspecify.annotations.Nullable;

/**
 * The load of a node, such as a connector or an edge in a large Community.
 *
 * @param nodes the number of nodes whose records this node stores
 * @param tunnels the number of established tunnels
 */
public record CloudNodeLoad(int nodes, int maxNodes, int tunnels, int maxTunnels, boolean edge) {
  /** The share of a capacity at which a warning starts. The alert has the same threshold. */
  private static final double WARNING_RATIO = 0.8;

  private static final long BASE_HEAP_BYTES = 64 << 20;
  private static final long HEAP_BYTES_PER_NODE = 64 << 10;
  private static final long EDGE_HEAP_BYTES_PER_NODE = 12 << 10;
  private static final int TUNNELS_PER_DAEMON = 500;

  /** Returns the number of nodes that fit into a heap of the given size in bytes. */
  public static int maxNodes(long heap) {
    return Math.clamp((heap - BASE_HEAP_BYTES) / HEAP_BYTES_PER_NODE, 100, Integer.MAX_VALUE);
  }

  /** Returns the current load, or null while the node has no grant. */
  public static @Nullable CloudNodeLoad of(NodeStatusRegistry status) {
    var state = status.viewAndPlan();
    var own = state == null ? null : state.ownGrant();
    var settings = state == null ? null : state.view().fabricSettings();
    if (state == null || own == null || settings == null) {
      return null;
    }
    long heap = Runtime.getRuntime().maxMemory();
    return new CloudNodeLoad(
        state.view().grants().size(),
        own.isEdge() ? (int) (heap * 0.9 / EDGE_HEAP_BYTES_PER_NODE) : maxNodes(heap),
        (int)
            status.paths().peers().values().stream()
                .filter(path -> path.state() == PeerPath.State.UP)
                .count(),
        TUNNELS_PER_DAEMON
            * (settings.ports().workers() && !own.isEdge() ? IkeWorkerDaemon.DEVICES.size() : 1),
        own.isEdge());
  }

  /** Returns a warning if the node is near one of its capacities, or else null. */
  public @Nullable Problem warning() {
    if (nodes >= WARNING_RATIO * maxNodes) {
      return Problem.warning(
          "this node stores the records of %d nodes, and has memory for %d"
              .formatted(nodes, maxNodes),
          "give its container or host more memory");
    }
    return tunnels < WARNING_RATIO * maxTunnels
        ? null
        : Problem.warning(
            "this node has %d tunnels, and its capacity is %d".formatted(tunnels, maxTunnels),
            edge
                ? "remove spec.keepConnected from its Communities, or split its site"
                : maxTunnels == TUNNELS_PER_DAEMON
                    ? "set spec.connectorWorkers in the Fabric"
                    : "add connectors; each edge uses two, so the load falls from the third on");
  }
}
