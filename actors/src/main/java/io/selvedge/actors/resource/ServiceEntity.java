// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.resource;

import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.publication.RecordBatchBuilder;
import io.selvedge.model.RecordType;
import io.selvedge.model.ServiceRecordSplitter;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.record.Signer;
import java.util.Objects;

/**
 * The entity of one Kubernetes Service, identified by {@code namespace/name}. It publishes the
 * addresses, ports and pods of the Service.
 *
 * <p>The records of many Services are replicated together in one service shard. A shard has no list
 * of live records, so its records cannot be deleted. A removed Service is instead represented by an
 * empty record, which remains in the shard.
 */
public final class ServiceEntity extends AbstractResourceEntity {
  public ServiceEntity(String cluster, String name, Signer signer) {
    super(EntityKind.SERVICE, cluster, name, signer);
  }

  @Override
  RecordBatchBuilder publication(ResourceState state) {
    var publication = new RecordBatchBuilder(state.published(), signer, cluster, null);
    var subject = ServiceRecordSplitter.subject(cluster, name);
    var last = state.published().record(RecordType.SERVICE_SPEC, subject);
    if (state instanceof ResourceState.Active(_, ServiceSpec spec, _)) {
      var scope = Objects.requireNonNull(ServiceRecordSplitter.scope(name, spec));
      publication.publishShared(scope, subject, spec);
    } else if (last != null && last.decodePayload() instanceof ServiceSpec spec) {
      var tombstone = ServiceSpec.tombstone(spec.namespace(), spec.name());
      publication.publishShared(last.scope(), subject, tombstone);
    }
    return publication;
  }

  @Override
  String title() {
    return "Service " + ServiceRecordSplitter.serviceOf(name);
  }
}
