// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.resource;

import io.selvedge.actors.entity.EntityKind;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordType;
import io.selvedge.model.Scope;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.record.Signer;
import org.jspecify.annotations.Nullable;

/**
 * The entity of one Kubernetes Service, identified by {@code namespace/name}. It publishes the
 * addresses, ports and pods of the Service.
 *
 * <p>The records of many Services are replicated together in one service shard. A shard has no list
 * of live records, so its records cannot be deleted. A removed Service is instead represented by an
 * empty record, which remains in the shard.
 */
public final class ServiceEntity extends RemovableEntity {
    public ServiceEntity(String cluster, String name, Signer signer) {
        super(EntityKind.SERVICE, RecordType.SERVICE_SPEC, cluster, name, signer);
    }

    @Override
    Scope recordScope(String name) {
        return Scope.OfService.of(name);
    }

    @Override
    Scope exclusiveScope(String name) {
        return new Scope.OfService(name);
    }

    @Override
    @Nullable Payload tombstone(@Nullable Payload last) {
        return last instanceof ServiceSpec spec
                ? ServiceSpec.tombstone(spec.namespace(), spec.name())
                : null;
    }
}
