// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.policy;

import io.selvedge.model.Bytes;
import io.selvedge.replication.record.SignedRecord;
import java.util.List;

/** A journaled event of a {@link PolicyEntity}. Class and field names are stored in the journal. */
public sealed interface PolicyEntityEvent {
  /** Records of a large change were stored for a later commit. */
  record Staged(List<UnsignedRecord> records) implements PolicyEntityEvent {
    public Staged {
      records = List.copyOf(records);
    }
  }

  /** The entity signed a record and published it to the fabric. */
  record Published(SignedRecord record, Bytes digest) implements PolicyEntityEvent {}

  /** The entity discarded records that are no longer needed. */
  record Withdrawn(List<String> keys) implements PolicyEntityEvent {
    public Withdrawn {
      keys = List.copyOf(keys);
    }
  }

  /** A record that was missing from a restored journal was recovered from the fabric. */
  record Recovered(SignedRecord record) implements PolicyEntityEvent {}

  /** A policy was added, or {@link PolicyEntity#ENFORCEMENT} was enabled. */
  record PolicyAdded(String title, Bytes digest) implements PolicyEntityEvent {}

  /** The content of a policy changed. */
  record PolicyChanged(String title, Bytes digest) implements PolicyEntityEvent {}

  /** A policy was deleted, or {@link PolicyEntity#ENFORCEMENT} was disabled. */
  record PolicyDeleted(String title) implements PolicyEntityEvent {}
}
