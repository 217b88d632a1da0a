// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import io.selvedge.model.RecordPublicKey;
import io.selvedge.replication.index.RecordIndexEntry;
import io.selvedge.replication.record.SignedRecord;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/** Looks up the records in the node agent's store that were signed with a given key. */
@FunctionalInterface
public interface RecordLookup {
  CompletionStage<List<SignedRecord>> of(RecordPublicKey writer);

  /** Reads only the matching records. The filter may run on another thread, and must not block. */
  default CompletionStage<List<SignedRecord>> of(
      RecordPublicKey writer, Predicate<RecordIndexEntry> filter) {
    return of(writer)
        .thenApply(
            all -> all.stream().filter(each -> filter.test(RecordIndexEntry.of(each))).toList());
  }
}
