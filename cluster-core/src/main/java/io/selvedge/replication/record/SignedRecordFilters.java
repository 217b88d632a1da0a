// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.record;

import io.selvedge.model.Payload;
import io.selvedge.model.RecordSlotKey;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BinaryOperator;

/** Selects from collections of signed records. No method verifies signatures. */
public final class SignedRecordFilters {
  private SignedRecordFilters() {}

  /**
   * Returns the highest version of each record, sorted by scope, type, subject and writer. If two
   * records have the same version, the first is used.
   */
  public static List<SignedRecord> newest(Collection<SignedRecord> records) {
    var newest = new TreeMap<RecordSlotKey, SignedRecord>();
    var higher = BinaryOperator.maxBy(Comparator.comparing(SignedRecord::version));
    records.forEach(record -> newest.merge(record.slot(), record, higher));
    return List.copyOf(newest.values());
  }

  /** Decodes the records in order, skipping those that cannot be decoded. */
  public static List<DecodedRecord> decoded(Collection<SignedRecord> records) {
    return records.stream().flatMap(record -> record.decode().stream()).toList();
  }

  /** Returns the payloads of the given type, in order. */
  public static <P extends Payload> List<P> payloads(
      Collection<SignedRecord> records, Class<P> type) {
    return decoded(records).stream()
        .map(DecodedRecord::payload)
        .filter(type::isInstance)
        .map(type::cast)
        .toList();
  }
}
