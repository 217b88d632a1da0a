// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.model.Bytes;
import org.openjdk.jmh.annotations.Benchmark;

/**
 * Measures the cost of comparing records with a neighbour, on an edge in a Community of 100 nodes.
 */
public class DigestBenchmark extends BenchmarkBase {
  private final LargeFabric fabric = new LargeFabric(10_000, 100);
  private final EdgeRecords store = new EdgeRecords(fabric);
  private final GossipPair pair = new GossipPair(fabric);

  /** Merges a new record version and recomputes the digest of its scope. */
  @Benchmark
  public Bytes scopeAfterChange() {
    var next = store.next();
    store.records().merge(next);
    return store.records().digest(next.scope());
  }

  /**
   * Exchanges the cached overall digest between an edge and a connector that store the same
   * records.
   */
  @Benchmark
  public int exchangeInSync() {
    return pair.poll();
  }

  /** Creates, pushes and merges a record, and then compares the digest over 103 scopes. */
  @Benchmark
  public int exchangeAfterChange() {
    return pair.changeAndPoll();
  }
}
