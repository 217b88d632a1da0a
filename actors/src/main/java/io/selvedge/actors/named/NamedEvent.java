// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.named;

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
    @JsonSubTypes.Type(name = "declared", value = NamedEvent.Declared.class),
    @JsonSubTypes.Type(name = "removed", value = NamedEvent.Removed.class),
    @JsonSubTypes.Type(name = "recovered", value = NamedEvent.Recovered.class),
    @JsonSubTypes.Type(name = "published", value = NamedEvent.Published.class)
})
public sealed interface NamedEvent {
    /** It is wanted so, and was not before. */
    record Declared(IntentVersion mandate, Payload wanted) implements NamedEvent {}

    /** It is wanted no more. */
    record Removed(IntentVersion mandate) implements NamedEvent {}

    /** The fabric gave a record back that a restored journal had lost. */
    record Recovered(SignedRecord record) implements NamedEvent {}

    /** The record stands in the fabric from now on. */
    record Published(SignedRecord record) implements NamedEvent {}
}
