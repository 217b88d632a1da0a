// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.index;

import io.selvedge.model.Bytes;
import io.selvedge.replication.record.SignedRecord;
import org.jspecify.annotations.Nullable;

/** Reads the bodies of records that have been evicted from the heap to storage. */
@FunctionalInterface
public interface RecordBodyReader {
  /**
   * Returns the record with the given {@link SignedRecord#hash}, or null if it cannot be read from
   * storage. Callers treat an unreadable record as lost and fetch it again from a neighbour.
   */
  @Nullable SignedRecord read(Bytes hash);
}
