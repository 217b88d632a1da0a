// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.resource;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.model.Payload;
import io.selvedge.replication.record.SignedRecord;

/**
 * What the entity of a named record decided, once and for ever. Cases and fields are only ever
 * added.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "event")
@JsonSubTypes({
    @JsonSubTypes.Type(name = "declared", value = ResourceEvent.Declared.class),
    @JsonSubTypes.Type(name = "removed", value = ResourceEvent.Removed.class),
    @JsonSubTypes.Type(name = "recovered", value = ResourceEvent.Recovered.class),
    @JsonSubTypes.Type(name = "published", value = ResourceEvent.Published.class)
})
public sealed interface ResourceEvent {
    /** It is wanted so, and was not before. */
    record Declared(IntentVersion mandate, Payload wanted) implements ResourceEvent {}

    /** It is wanted no more. */
    record Removed(IntentVersion mandate) implements ResourceEvent {}

    /** The fabric gave a record back that a restored journal had lost. */
    record Recovered(SignedRecord record) implements ResourceEvent {}

    /** The record stands in the fabric from now on. */
    record Published(SignedRecord record) implements ResourceEvent {}
}
