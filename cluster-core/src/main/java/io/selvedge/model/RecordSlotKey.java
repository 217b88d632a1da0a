// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Comparator;

/**
 * The key that identifies a record across its versions: scope, type, subject and writer. Only the
 * highest version in a slot is stored.
 */
public record RecordSlotKey(
    ReplicationScope scope, RecordType type, RecordSubjectId subject, RecordPublicKey writer)
    implements Comparable<RecordSlotKey> {
  private static final Comparator<RecordSlotKey> ORDER =
      Comparator.comparing(RecordSlotKey::scope)
          .thenComparing(RecordSlotKey::type)
          .thenComparing(RecordSlotKey::subject)
          .thenComparing(RecordSlotKey::writer);

  @Override
  public int compareTo(RecordSlotKey other) {
    return ORDER.compare(this, other);
  }
}
