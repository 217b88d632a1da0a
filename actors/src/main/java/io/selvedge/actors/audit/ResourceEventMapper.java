// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static io.selvedge.actors.audit.EventMapper.said;
import static io.selvedge.actors.audit.FabricEventMapper.texts;

import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.resource.ResourceEvent;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.ServiceSpec;
import org.jspecify.annotations.Nullable;

/**
 * Converts the events of Community and service entities to audit events.
 */
final class ResourceEventMapper {
    private static final String WANTED = "wanted";

    private ResourceEventMapper() {}

    static EventMapper read(ResourceEvent event) {
        return switch (event) {
            case ResourceEvent.Declared(var mandate, Community community) -> {
                var members = texts(community.members());
                yield declared(
                        mandate, "with %d members", members.size(), new Fact.OfCommunity(members));
            }
            case ResourceEvent.Declared(var mandate, ServiceSpec spec) ->
                    declared(mandate, "with %d pods", spec.pods().size(), fact(spec));
            case ResourceEvent.Declared(_, var other) ->
                    throw new IllegalArgumentException("record type " + other.type() + " is neither a Community nor a service");
            case ResourceEvent.Removed(var mandate) -> removed(mandate);
            case ResourceEvent.Recovered(var record) -> EventMapper.recovered(record);
            case ResourceEvent.Published(var record) -> EventMapper.published(record);
        };
    }

    private static EventMapper declared(IntentVersion mandate, String with, int count, Fact fact) {
        return said("declared " + with.formatted(count))
                .wanted(mandate, "declared in a manifest")
                .standing(new FactChange(WANTED, fact, fact instanceof Fact.OfCommunity));
    }

    private static EventMapper removed(IntentVersion mandate) {
        return said("removed from the fabric")
                .wanted(mandate, "the manifest was deleted")
                .standing(new FactChange(WANTED, (@Nullable Fact) null));
    }

    private static Fact.OfService fact(ServiceSpec spec) {
        return new Fact.OfService(
                texts(spec.clusterIps()),
                spec.ports().stream().map(port -> port.protocol() + " " + port.port()).toList(),
                spec.pods().size());
    }
}
