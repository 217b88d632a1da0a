// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.resource;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.publication.PublicationState;
import io.selvedge.model.Payload;

/**
 * The immutable state of a Community or service entity. Class and field names are stored in
 * snapshots.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "state")
@JsonSubTypes({
    @JsonSubTypes.Type(name = "unknown", value = ResourceState.Unknown.class),
    @JsonSubTypes.Type(name = "wanted", value = ResourceState.Wanted.class),
    @JsonSubTypes.Type(name = "removed", value = ResourceState.Removed.class)
})
public sealed interface ResourceState {
    IntentVersion mandate();

    PublicationState published();

    ResourceState with(PublicationState published);

    /**
     * The state of a resource that has never been declared, although records of it may have been
     * recovered.
     */
    record Unknown(@JsonProperty("stand") PublicationState published) implements ResourceState {
        @Override
        public IntentVersion mandate() {
            return IntentVersion.NONE;
        }

        @Override
        public ResourceState with(PublicationState next) {
            return new Unknown(next);
        }
    }

    /** The state of a resource that is currently declared. */
    record Wanted(
            IntentVersion mandate,
            Payload wanted,
            @JsonProperty("stand") PublicationState published)
            implements ResourceState {
        @Override
        public ResourceState with(PublicationState next) {
            return new Wanted(mandate, wanted, next);
        }
    }

    /** The state of a resource that has been removed from the fabric. */
    record Removed(IntentVersion mandate, @JsonProperty("stand") PublicationState published)
            implements ResourceState {
        @Override
        public ResourceState with(PublicationState next) {
            return new Removed(mandate, next);
        }
    }
}
