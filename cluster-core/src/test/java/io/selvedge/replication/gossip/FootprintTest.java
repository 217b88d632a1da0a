// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.RecordCodec;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Measures the heap used by the record index of an edge in a Community of 100 nodes, with the
 * record bodies on disk.
 */
@Tag("slow")
class FootprintTest {
  private static final int SETS = 500;
  private static final int SCOPES = 110;
  private static final int RECORDS = 450;
  private static final long BYTES_MAX = 150_000;
  private static final Bytes UNSIGNED = Bytes.of(new byte[RecordCodec.SIGNATURE_SIZE]);

  @Test
  void tenThousandEdgesFitInTwoGigabytes() {
    indexedSet(); // Load the classes first, so that they are not measured.
    var sets = new ArrayList<IndexedRecordSet>();
    long before = heapUsed();
    for (int i = 0; i < SETS; i++) {
      sets.add(indexedSet());
    }
    long bytesPerSet = (heapUsed() - before) / SETS;

    assertThat(bytesPerSet).as("bytes per record set").isBetween(10_000L, BYTES_MAX);
    assertThat(sets).allMatch(set -> set.size() == RECORDS);
  }

  /** Returns a record set with all scope digests cached, as they are after the first summary. */
  private static IndexedRecordSet indexedSet() {
    var set = new IndexedRecordSet((Bytes _) -> null);
    for (int i = 0; i < RECORDS; i++) {
      set.merge(record(i));
    }
    set.evictBodies();
    set.scopes().forEach(set::digest);
    return set;
  }

  /** Returns a record that shares no objects with other records. */
  private static SignedRecord record(int number) {
    var node = TestGossip.peer(number % SCOPES);
    var header =
        new RecordHeader(
            RecordType.ENDPOINT,
            TestGossip.peer(number),
            TestGossip.writer(number % SCOPES),
            new ReplicationScope.OfNode(node),
            new RecordVersion(0, number));
    return new SignedRecord(header, RecordCodec.body(header, Bytes.of(new byte[200])), UNSIGNED);
  }

  private static long heapUsed() {
    var memory = ManagementFactory.getMemoryMXBean();
    for (int i = 0; i < 3; i++) {
      memory.gc();
    }
    return memory.getHeapMemoryUsage().getUsed();
  }
}
