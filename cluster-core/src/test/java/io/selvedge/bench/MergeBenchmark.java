// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.replication.index.IndexedRecordSet.MergeResult;
import io.selvedge.replication.record.SignedRecord;
import org.openjdk.jmh.annotations.Benchmark;

/**
 * Measures the cost of merging an already verified record, on an edge in a Community of 100 nodes.
 */
public class MergeBenchmark extends BenchmarkBase {
  private final EdgeRecords store = new EdgeRecords(new LargeFabric(10_000, 100));
  private final SignedRecord old = store.next();
  private final SignedRecord known = store.next();

  public MergeBenchmark() {
    store.records().merge(old);
    store.records().merge(known);
  }

  @Benchmark
  public MergeResult newVersion() {
    var next = store.next();
    return store.records().merge(next);
  }

  @Benchmark
  public MergeResult knownVersion() {
    return store.records().merge(known);
  }

  @Benchmark
  public MergeResult outdatedVersion() {
    return store.records().merge(old);
  }
}
