// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * The records of an edge, and successive versions of one peer's endpoint record to merge into them.
 * After the last version, the record set is reset to its initial content.
 */
final class EdgeRecords {
  private static final int VERSIONS = 1_024;

  private final IndexedRecordSet initial;
  private final List<SignedRecord> versions = new ArrayList<>();
  private IndexedRecordSet current;
  private int next;

  EdgeRecords(LargeFabric fabric) {
    initial = new IndexedRecordSet(signed(fabric.edgeRecords()));
    current = new IndexedRecordSet(initial.records());
    for (int version = 2; version < VERSIONS; version++) {
      versions.addAll(signed(List.of(fabric.endpoint(2, version))));
    }
  }

  /** A signer that produces all-zero signatures. Merging and comparing never verify signatures. */
  private record FakeSigner(RecordPublicKey key) implements Signer {
    @Override
    public Bytes sign(Bytes bytes) {
      return Bytes.of(new byte[64]);
    }
  }

  static List<SignedRecord> signed(Collection<DecodedRecord> statements) {
    return statements.stream()
        .map(decoded ->
            new FakeSigner(decoded.header().writer()).sign(decoded.header(), decoded.payload()))
        .toList();
  }

  IndexedRecordSet records() {
    return current;
  }

  /** Returns the next version of the endpoint record, which has not been merged yet. */
  SignedRecord next() {
    if (next == versions.size()) {
      next = 0;
      current = new IndexedRecordSet(initial.records());
    }
    return versions.get(next++);
  }
}
