// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import static io.selvedge.plan.HostSettingsBuilder.hostSettings;

import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.IncrementalPlanner;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.NodeNetworkPlanner;
import io.selvedge.replication.trust.TrustedFabricView;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;

/** Measures the cost of planning in a fabric of, by default, 10,000 edges in Communities of 100. */
public class NodeNetworkPlanBenchmark extends BenchmarkBase {
  static final HostNetworkSettings DEFAULTS = hostSettings().build();

  /**
   * The node that plans: an edge with only its own scopes, an edge with all records, or the
   * connector.
   */
  public enum NodeKind {
    EDGE,
    EDGE_OF_ALL,
    CONNECTOR
  }

  @Param public NodeKind kind = NodeKind.EDGE;

  /** The number of edges in the fabric, a multiple of {@link #community}. */
  @Param("10000")
  public int edges = 10_000;

  /** The number of edges in each Community. */
  @Param("100")
  public int community = 100;

  private LargeFabric fabric = new LargeFabric(edges, community);
  private TrustedFabricView view = fabric.edgeView();
  private IncrementalPlanner planner = new IncrementalPlanner(LargeFabric.subject(1), DEFAULTS);
  private long sequence = 1;

  @Setup
  public void setUp() {
    fabric = new LargeFabric(edges, community);
    view = kind == NodeKind.EDGE ? fabric.edgeView() : fabric.connectorView();
    planner = new IncrementalPlanner(LargeFabric.subject(number()), DEFAULTS);
    planner.next(view);
  }

  private int number() {
    return kind == NodeKind.CONNECTOR ? 0 : 1;
  }

  @Benchmark
  public NodeNetworkPlan full() {
    return NodeNetworkPlanner.plan(LargeFabric.subject(number()), view, DEFAULTS);
  }

  @Benchmark
  public NodeNetworkPlan afterAnEndpointMoved() {
    view = view.update(fabric.moved(2, ++sequence));
    return planner.next(view);
  }

  @Benchmark
  public NodeNetworkPlan afterAGrantChanged() {
    view = view.update(fabric.granted(2, ++sequence));
    return planner.next(view);
  }

  @Benchmark
  public NodeNetworkPlan afterANodeWasAddedOrRemoved() {
    view = view.update(fabric.addedOrRemoved(2, ++sequence));
    return planner.next(view);
  }

  @Benchmark
  public NodeNetworkPlan afterACommunityChanged() {
    view = view.update(fabric.regrouped(++sequence));
    return planner.next(view);
  }
}
