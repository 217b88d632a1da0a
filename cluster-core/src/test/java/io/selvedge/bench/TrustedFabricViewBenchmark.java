// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.List;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;

/**
 * Measures the cost of deriving the trusted view from records, in a fabric of 10,000 edges in
 * Communities of 100.
 */
public class TrustedFabricViewBenchmark extends BenchmarkBase {
  /** The node that derives the view. An edge stores 103 scopes, and the connector stores 10,102. */
  public enum NodeKind {
    EDGE,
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
  private List<DecodedRecord> records = List.of();
  private TrustedFabricView view = fabric.edgeView();
  private long sequence = 1;

  @Setup
  public void setUp() {
    fabric = new LargeFabric(edges, community);
    records = kind == NodeKind.EDGE ? fabric.edgeRecords() : fabric.records();
    view = full();
  }

  @Benchmark
  public TrustedFabricView full() {
    return TrustedFabricView.of(records, LargeFabric.AUTHORITY);
  }

  @Benchmark
  public TrustedFabricView afterAnEndpointMoved() {
    view = view.update(fabric.moved(2, ++sequence));
    return view;
  }

  @Benchmark
  public TrustedFabricView afterAGrantChanged() {
    view = view.update(fabric.granted(2, ++sequence));
    return view;
  }
}
