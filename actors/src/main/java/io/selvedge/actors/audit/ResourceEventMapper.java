// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static io.selvedge.actors.audit.AuditEventMapper.summarize;
import static io.selvedge.actors.audit.FabricEventMapper.texts;

import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.resource.ResourceEvent;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.ServiceSpec;
import org.jspecify.annotations.Nullable;

/** Converts the events of Community and service entities to audit events. */
final class ResourceEventMapper {
    private static final String DECLARATION_PART = "wanted";

    private ResourceEventMapper() {}

    static AuditEventMapper read(ResourceEvent event) {
        return switch (event) {
            case ResourceEvent.Declared(var version, Community community) -> {
                var members = texts(community.members());
                yield declared(
                        version,
                        "with %d members",
                        members.size(),
                        new AuditFact.OfCommunity(members));
            }
            case ResourceEvent.Declared(var version, ServiceSpec spec) ->
                    declared(version, "with %d pods", spec.pods().size(), fact(spec));
            case ResourceEvent.Declared(_, var other) ->
                    throw new IllegalArgumentException(
                            "record type "
                                    + other.type()
                                    + " is neither a Community nor a service");
            case ResourceEvent.Removed(var version) -> removed(version);
            case ResourceEvent.Recovered(var record) -> AuditEventMapper.recovered(record);
            case ResourceEvent.Published(var record) -> AuditEventMapper.published(record);
        };
    }

    private static AuditEventMapper declared(
            IntentVersion version, String with, int count, AuditFact fact) {
        return summarize("declared " + with.formatted(count))
                .causedByIntent(version, "declared in a manifest")
                .withChanges(
                        new AuditFactChange(
                                DECLARATION_PART, fact, fact instanceof AuditFact.OfCommunity));
    }

    private static AuditEventMapper removed(IntentVersion version) {
        return summarize("removed from the fabric")
                .causedByIntent(version, "the manifest was deleted")
                .withChanges(new AuditFactChange(DECLARATION_PART, (@Nullable AuditFact) null));
    }

    private static AuditFact.OfService fact(ServiceSpec spec) {
        return new AuditFact.OfService(
                texts(spec.clusterIps()),
                spec.ports().stream().map(port -> port.protocol() + " " + port.port()).toList(),
                spec.pods().size());
    }
}
