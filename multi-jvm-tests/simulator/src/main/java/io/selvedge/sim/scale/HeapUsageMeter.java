// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scale;

import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures the heap usage of one simulated edge node. It creates the edges of one Community, each
 * with its own copy of all data, and lets them gossip. The growth of the heap, measured after
 * garbage collection, is divided by the number of edges.
 */
final class HeapUsageMeter {
  /**
   * The virtual minutes of gossip before the heap is measured, enough for the edges to learn about
   * each other.
   */
  private static final int WARM_UP_MINUTES = 3;

  private static final int MAX_EDGES = 100;
  private static final int NAIVE_EDGES = 4;

  private HeapUsageMeter() {}

  /**
   * A group of simulated nodes after the gossip warm-up, together with the trusted state (view)
   * that each node has derived from its records.
   */
  private record WarmNodes(SimGossipNetwork world, List<TrustedFabricView> views) {
    static WarmNodes of(ScaleTopology layout, SimRecordGenerator corpus, List<Integer> nodes) {
      var world = new SimGossipNetwork(layout, corpus, nodes, false);
      world.run(WARM_UP_MINUTES * 60_000L, _ -> {});
      var views = new ArrayList<TrustedFabricView>();
      nodes.forEach(
          node -> views.add(TrustedFabricView.of(world.records(node).decoded(), corpus.root())));
      return new WarmNodes(world, views);
    }
  }

  /** Returns the heap bytes that one edge uses for its records, view and gossip state. */
  static long bytesPerNode(ScaleTopology layout, SimRecordGenerator corpus) {
    var members = layout.members(0);
    boolean naive = layout.settings().naive();
    int edges = Math.min(members.size(), naive ? NAIVE_EDGES : MAX_EDGES);
    var nodes = new ArrayList<>(members.subList(0, edges));
    long before = usedHeap();
    var warm = WarmNodes.of(layout, corpus, nodes);
    long after = usedHeap();
    if (warm.views().size() != edges) {
      throw new AssertionError(
          "the simulated nodes must stay referenced until the heap has been measured");
    }
    return Math.max(0, after - before) / edges;
  }

  private static long usedHeap() {
    var runtime = Runtime.getRuntime();
    long minimum = Long.MAX_VALUE;
    for (int round = 0; round < 3; round++) {
      System.gc();
      minimum = Math.min(minimum, runtime.totalMemory() - runtime.freeMemory());
    }
    return minimum;
  }
}
