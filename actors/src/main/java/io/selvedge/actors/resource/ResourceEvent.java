// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.resource;

import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.record.SignedRecord;
import java.util.List;

/**
 * A journaled event of a Community or service entity. Class and field names are stored in the
 * journal.
 */
public sealed interface ResourceEvent {
  /** The Community or service was declared, or its desired state changed. */
  record Declared(IntentVersion intentVersion, Payload payload) implements ResourceEvent {}

  /** A large Community gained or lost members, compared with its published records. */
  record MembersChanged(
      IntentVersion intentVersion, Payload.Community added, List<RecordSubjectId> removed)
      implements ResourceEvent {}

  /** The Community or Service was removed from the desired state. */
  record Removed(IntentVersion intentVersion) implements ResourceEvent {}

  /** A record that was missing from a restored journal was recovered from the fabric. */
  record Recovered(SignedRecord record) implements ResourceEvent {}

  /** The entity signed a record and published it to the fabric. */
  record Published(SignedRecord record) implements ResourceEvent {}
}
