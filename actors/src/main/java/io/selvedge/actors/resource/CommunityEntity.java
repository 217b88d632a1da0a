// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.resource;

import io.selvedge.actors.entity.EntityKind;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.RecordType;
import io.selvedge.model.Scope;
import io.selvedge.replication.record.Signer;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The entity of one Community. It publishes the members of the Community, which are the nodes that
 * may communicate with each other.
 */
public final class CommunityEntity extends RemovableEntity {
    public CommunityEntity(String cluster, String name, Signer signer) {
        super(EntityKind.COMMUNITY, RecordType.COMMUNITY, cluster, name, signer);
    }

    @Override
    Scope recordScope(String name) {
        return new Scope.OfCommunity(name);
    }

    @Override
    Scope exclusiveScope(String name) {
        return recordScope(name);
    }

    @Override
    @Nullable Payload tombstone(@Nullable Payload last) {
        return last instanceof Community(var name, _) ? new Community(name, new TreeSet<>()) : null;
    }
}
