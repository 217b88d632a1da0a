// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Comparator;

/**
 * The key that identifies a record across its versions: scope, type, subject and writer. Only the
 * highest version in a slot is stored.
 */
public record RecordSlot(Scope scope, RecordType type, Subject subject, RecordPublicKey writer)
    implements Comparable<RecordSlot> {
  private static final Comparator<RecordSlot> ORDER =
      Comparator.comparing(RecordSlot::scope)
          .thenComparing(RecordSlot::type)
          .thenComparing(RecordSlot::subject)
          .thenComparing(RecordSlot::writer);

  @Override
  public int compareTo(RecordSlot other) {
    return ORDER.compare(this, other);
  }
}
