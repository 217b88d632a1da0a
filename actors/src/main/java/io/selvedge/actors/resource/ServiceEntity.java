// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.resource;

import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.publication.RecordBatchBuilder;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceRecordSplitter;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.record.Signer;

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
    if (state instanceof ResourceState.Active desired) {
      publication.publishShared(ReplicationScope.OfService.of(name), subject, desired.payload());
    } else if (state.published().payload(RecordType.SERVICE_SPEC, subject)
        instanceof ServiceSpec last) {
      publication.publishShared(
          ReplicationScope.OfService.of(name),
          subject,
          ServiceSpec.tombstone(last.namespace(), last.name()));
    }
    return publication;
  }

  @Override
  String title() {
    return "Service " + ServiceRecordSplitter.serviceOf(name);
  }
}
