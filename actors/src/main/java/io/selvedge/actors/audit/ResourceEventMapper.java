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

/** What Communities and services decided. */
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
                    throw new IllegalArgumentException(other.type() + " has no name");
            case ResourceEvent.Removed(var mandate) -> removed(mandate);
            case ResourceEvent.Recovered(var record) -> EventMapper.recovered(record);
            case ResourceEvent.Published(var record) -> EventMapper.published(record);
        };
    }

    private static EventMapper declared(IntentVersion mandate, String with, int count, Fact fact) {
        return said("it is wanted, " + with.formatted(count))
                .wanted(mandate, "its manifest says so")
                .standing(new FactChange(WANTED, fact, fact instanceof Fact.OfCommunity));
    }

    private static EventMapper removed(IntentVersion mandate) {
        return said("it is wanted no more")
                .wanted(mandate, "its manifest is gone")
                .standing(new FactChange(WANTED, (@Nullable Fact) null));
    }

    private static Fact.OfService fact(ServiceSpec spec) {
        return new Fact.OfService(
                texts(spec.clusterIps()),
                spec.ports().stream().map(port -> port.protocol() + " " + port.port()).toList(),
                spec.pods().size());
    }
}
