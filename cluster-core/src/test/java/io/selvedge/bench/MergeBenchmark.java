// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.replication.index.RecordSet.Merged;
import io.selvedge.replication.record.SignedRecord;
import org.openjdk.jmh.annotations.Benchmark;

/**
 * Measures the cost of merging an already verified record, on an edge in a Community of 100 nodes.
 */
public class MergeBenchmark extends Cost {
    private final HeldRecords held = new HeldRecords(new LargeFabric(10_000, 100));
    private final SignedRecord old = held.next();
    private final SignedRecord known = held.next();

    public MergeBenchmark() {
        held.records().merge(old);
        held.records().merge(known);
    }

    @Benchmark
    public Merged ofANewVersion() {
        var next = held.next();
        return held.records().merge(next);
    }

    @Benchmark
    public Merged ofOneThatIsHeld() {
        return held.records().merge(known);
    }

    @Benchmark
    public Merged ofOneThatIsOutdated() {
        return held.records().merge(old);
    }
}
