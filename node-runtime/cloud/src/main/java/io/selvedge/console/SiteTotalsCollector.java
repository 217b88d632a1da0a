// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import io.selvedge.console.ConsoleSnapshot.InterSiteTunnelTotals;
import io.selvedge.console.ConsoleSnapshot.NodeRow;
import io.selvedge.console.ConsoleSnapshot.SiteRow;
import io.selvedge.console.ConsoleSnapshot.TunnelState;
import io.selvedge.node.diagnostics.NodeHealth;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/** Sums up the nodes and tunnels of one site while a snapshot is computed. Not thread-safe. */
final class SiteTotalsCollector {
  private final String name;
  private final String region;
  private final Map<NodeHealth.State, Integer> nodes =
      ConsoleSnapshot.zeros(NodeHealth.State.class);
  private final Map<TunnelState, Integer> inside = ConsoleSnapshot.zeros(TunnelState.class);
  private final Map<TunnelState, Integer> uplinks = ConsoleSnapshot.zeros(TunnelState.class);

  /** The tunnels to each site whose name sorts after the name of this site. */
  private final Map<String, Map<TunnelState, Integer>> outgoing = new HashMap<>();

  private boolean cloud;
  private int nodeCount;
  private int expectedOffline;

  SiteTotalsCollector(String name, String region) {
    this.name = name;
    this.region = region;
  }

  String name() {
    return name;
  }

  void addNode(NodeRow node, boolean edge) {
    nodes.merge(node.state(), 1, Integer::sum);
    nodeCount++;
    cloud |= !edge;
    expectedOffline += node.expectedOffline() ? 1 : 0;
  }

  void addInnerTunnel(TunnelState state) {
    inside.merge(state, 1, Integer::sum);
  }

  /** Adds a tunnel to a node in another site. The other site must add the tunnel too. */
  void addTunnelTo(String site, boolean connector, TunnelState state) {
    if (connector) {
      uplinks.merge(state, 1, Integer::sum);
    }
    if (name.compareTo(site) < 0) {
      outgoing
          .computeIfAbsent(site, _ -> ConsoleSnapshot.zeros(TunnelState.class))
          .merge(state, 1, Integer::sum);
    }
  }

  SiteRow row() {
    return new SiteRow(name, region, cloud, nodeCount, nodes, inside, uplinks, expectedOffline);
  }

  Stream<InterSiteTunnelTotals> links() {
    return outgoing.entrySet().stream()
        .map(each -> new InterSiteTunnelTotals(name, each.getKey(), each.getValue()));
  }
}
