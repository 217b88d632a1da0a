// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.index;

import io.selvedge.model.Bytes;
import io.selvedge.replication.record.SignedRecord;
import org.jspecify.annotations.Nullable;

/** Reads the bodies of records that have been evicted from the heap to storage. */
@FunctionalInterface
public interface RecordBodies {
    /**
     * Returns the record with the given {@link SignedRecord#hash}, or null if it is not in storage.
     * The record is then treated as absent wherever its body is needed.
     */
    @Nullable SignedRecord read(Bytes hash);
}
