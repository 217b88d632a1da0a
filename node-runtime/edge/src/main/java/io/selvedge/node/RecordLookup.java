// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import io.selvedge.model.RecordPublicKey;
import io.selvedge.replication.record.SignedRecord;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Looks up the records in the node agent's store that were signed with a given key. */
@FunctionalInterface
public interface RecordLookup {
  CompletionStage<List<SignedRecord>> of(RecordPublicKey writer);
}
