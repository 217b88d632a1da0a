// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.resource;

import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.publication.PublicationBuilder;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordType;
import io.selvedge.model.Scope;
import io.selvedge.model.ServiceRecordSplitter;
import io.selvedge.model.Subject;
import io.selvedge.replication.record.Signer;
import org.jspecify.annotations.Nullable;

/**
 * The logic that {@link ServiceEntity} and {@link CommunityEntity} share. The entity publishes a
 * final, empty record when its resource is removed.
 */
public abstract sealed class RemovableEntity extends ResourceEntity
        permits ServiceEntity, CommunityEntity {
    private final RecordType type;

    RemovableEntity(EntityKind kind, RecordType type, String cluster, String name, Signer signer) {
        super(kind, cluster, name, signer);
        this.type = type;
    }

    /**
     * Returns the replication scope, which determines the nodes that store the record of the named
     * Community or Service.
     */
    abstract Scope recordScope(String name);

    /**
     * Returns the replication scope that belongs only to the named Community or Service. The
     * scope's name is also used as the subject of the resource's record. Services published in this
     * scope only in earlier releases, and now use a shared scope.
     */
    abstract Scope exclusiveScope(String name);

    /**
     * Returns the empty payload to publish when the resource is removed, or null if nothing was
     * ever published. It signals the removal to nodes that do not detect deletions from the list of
     * live records (the roster).
     */
    abstract @Nullable Payload tombstone(@Nullable Payload last);

    @Override
    PublicationBuilder publication(ResourceState state) {
        var scope = exclusiveScope(name);
        var publication = new PublicationBuilder(state.published(), signer, cluster, scope);
        var subject = new Subject(cluster, scope.toString());
        if (state instanceof ResourceState.Wanted desired) {
            publication.publish(recordScope(name), subject, desired.wanted());
        } else {
            var last = tombstone(state.published().payload(type, subject));
            if (last != null) {
                publication.publishUnlisted(recordScope(name), subject, last);
            }
        }
        return publication;
    }

    @Override
    String title() {
        return type.equals(RecordType.SERVICE_SPEC)
                ? "Service " + ServiceRecordSplitter.serviceOf(name)
                : "Community " + name;
    }
}
