// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.resource;

import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.publication.RecordBatchBuilder;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.RecordType;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.replication.record.Signer;
import java.util.TreeSet;

/**
 * The entity of one Community. It publishes the members of the Community, which are the nodes that
 * may communicate with each other.
 */
public final class CommunityEntity extends ResourceEntity {
    public CommunityEntity(String cluster, String name, Signer signer) {
        super(EntityKind.COMMUNITY, cluster, name, signer);
    }

    @Override
    RecordBatchBuilder publication(ResourceState state) {
        var scope = new Scope.OfCommunity(name);
        var publication = new RecordBatchBuilder(state.published(), signer, cluster, scope);
        var subject = new Subject(cluster, scope.toString());
        if (state instanceof ResourceState.Active desired) {
            publication.publish(subject, desired.payload());
        } else if (state.published().record(RecordType.COMMUNITY, subject) != null) {
            // The empty Community takes effect even if it arrives before the roster that deletes
            // it.
            publication.publishUnlisted(subject, new Community(name, new TreeSet<>()));
        }
        return publication;
    }

    @Override
    String title() {
        return "Community " + name;
    }
}
