// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static io.selvedge.actors.audit.EventMapper.said;

import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.persistence.EntityNames;
import io.selvedge.model.Intent.FabricIntent;
import java.util.Collection;
import java.util.List;

/** What a Cluster decided. */
final class FabricEventMapper {
    private FabricEventMapper() {}

    static EventMapper read(FabricEvent event) {
        return switch (event) {
            case FabricEvent.Created(var cluster, _, var cidr) ->
                    said("the fabric of %s began, with addresses of %s".formatted(cluster, cidr));
            case FabricEvent.Intended(var revision, var digest, var fabric) ->
                    said("revision %d of the intent counts (%s)".formatted(revision, digest))
                            .standing(new FactChange("settings", fact(fabric)));
            case FabricEvent.IntendedInPart(var revision) ->
                    said("revision %d: an intent is taken in, part by part".formatted(revision));
            case FabricEvent.NodeAdmitted(var name, var uid, _) ->
                    said("node %s (%s) is wanted".formatted(name, uid));
            case FabricEvent.NodeDismissed(var name) -> said("node " + name + " is wanted no more");
            case FabricEvent.Named(var entity) ->
                    said(
                            "%s %s was seen for the first time"
                                    .formatted(EntityNames.kind(entity.kind()), entity.id()));
            case FabricEvent.AddressGiven(var uid, var address) ->
                    said("node %s got %s".formatted(uid, address));
            case FabricEvent.PodsGiven(var uid, var cidr) ->
                    said("node %s got pods of %s, from a pool".formatted(uid, cidr));
            case FabricEvent.PodsClaimed(var uid, var mandate, var cidrs) ->
                    said("node %s has pods of %s".formatted(uid, texts(cidrs)))
                            .wanted(mandate, "its manifest says so");
            case FabricEvent.KeysClaimed(var uid, _) -> said("node " + uid + " has its keys");
            case FabricEvent.KeySpent(var key) -> said("the revoked key " + key + " is nobody's");
            case FabricEvent.EpochBegun(var epoch) ->
                    said("epoch %d of the authority began".formatted(epoch));
            case FabricEvent.Recovered(var record) -> EventMapper.recovered(record);
            case FabricEvent.Published(var record) -> EventMapper.published(record);
        };
    }

    private static Fact.OfFabric fact(FabricIntent fabric) {
        return new Fact.OfFabric(
                fabric.cluster(),
                texts(fabric.clusterCidrs()),
                texts(fabric.serviceCidrs()),
                List.copyOf(fabric.connectors().keySet()));
    }

    static List<String> texts(Collection<?> values) {
        return values.stream().map(Object::toString).toList();
    }
}
