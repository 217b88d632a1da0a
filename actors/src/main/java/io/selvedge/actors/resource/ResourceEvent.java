// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.resource;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.model.Payload;
import io.selvedge.replication.record.SignedRecord;

/**
 * A journaled event of a Community or service entity. Class and field names are stored in the
 * journal, so subtypes and fields may be added but never renamed or removed.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "event")
@JsonSubTypes({
    @JsonSubTypes.Type(name = "declared", value = ResourceEvent.Declared.class),
    @JsonSubTypes.Type(name = "removed", value = ResourceEvent.Removed.class),
    @JsonSubTypes.Type(name = "recovered", value = ResourceEvent.Recovered.class),
    @JsonSubTypes.Type(name = "published", value = ResourceEvent.Published.class)
})
public sealed interface ResourceEvent {
    /** The Community or service was declared, or its desired state changed. */
    record Declared(IntentVersion mandate, Payload wanted) implements ResourceEvent {}

    /** The Community or Service was removed from the desired state. */
    record Removed(IntentVersion mandate) implements ResourceEvent {}

    /** A record that was missing from a restored journal was recovered from the fabric. */
    record Recovered(SignedRecord record) implements ResourceEvent {}

    /** The entity signed a record and published it to the fabric. */
    record Published(SignedRecord record) implements ResourceEvent {}
}
