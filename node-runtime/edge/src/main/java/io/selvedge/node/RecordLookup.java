// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import io.selvedge.model.RecordKey;
import io.selvedge.replication.record.SignedRecord;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** What a node's fabric plane holds that was written with a key. */
@FunctionalInterface
public interface RecordLookup {
    CompletionStage<List<SignedRecord>> of(RecordKey writer);
}
