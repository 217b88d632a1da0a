// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.fabric;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.selvedge.actors.allocation.AllocationTable;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.publication.PublicationState;
import io.selvedge.model.Intent.FabricIntent;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * The immutable state of the Fabric entity. It uses persistent collections, so updates are cheap
 * even for a large fabric. Class and field names are stored in snapshots.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "state")
@JsonSubTypes({
    @JsonSubTypes.Type(name = "unborn", value = FabricState.Unborn.class),
    @JsonSubTypes.Type(name = "founded", value = FabricState.Founded.class)
})
public sealed interface FabricState {
    /**
     * The state of the Fabric entity before the fabric has been created, which happens when the
     * first desired state arrives.
     */
    record Unborn() implements FabricState {}

    /**
     * The state of the Fabric entity after the fabric has been created.
     *
     * @param digest the digest of the current intent; empty while an intent is only partly applied
     * @param intent the current fabric settings, or null until the first settings are journaled
     * @param members all nodes by name, including removed nodes
     * @param named the Communities and services that were declared and not pruned, keyed by {@code
     *     kind name}
     * @param holdings the addresses, pod CIDRs and keys that are allocated to nodes
     */
    record Founded(
            String cluster,
            long revision,
            String digest,
            @Nullable FabricIntent intent,
            PSortedMap<String, Member> members,
            PSortedMap<String, EntityId> named,
            AllocationTable holdings,
            @JsonProperty("stand") PublicationState published)
            implements FabricState {
        Founded(String cluster, AllocationTable holdings, PublicationState published) {
            this(cluster, 0, "", null, TreePMap.empty(), TreePMap.empty(), holdings, published);
        }

        Founded withIntent(long next, String nextDigest, @Nullable FabricIntent fabric) {
            return new Founded(
                    cluster, next, nextDigest, fabric, members, named, holdings, published);
        }

        Founded with(String name, Member member) {
            return new Founded(
                    cluster,
                    revision,
                    digest,
                    intent,
                    members.plus(name, member),
                    named,
                    holdings,
                    published);
        }

        Founded with(EntityId entity) {
            var more = named.plus(entity.toString(), entity);
            return new Founded(
                    cluster, revision, digest, intent, members, more, holdings, published);
        }

        Founded without(List<EntityId> entities) {
            var rest = named.minusAll(entities.stream().map(EntityId::toString).toList());
            return new Founded(
                    cluster, revision, digest, intent, members, rest, holdings, published);
        }

        Founded with(AllocationTable changed) {
            return new Founded(
                    cluster, revision, digest, intent, members, named, changed, published);
        }

        Founded with(PublicationState changed) {
            return new Founded(
                    cluster, revision, digest, intent, members, named, holdings, changed);
        }
    }

    /**
     * The membership of one node in the fabric, stored under the node's name.
     *
     * @param wanted whether the current desired state (intent) declares the node; false for a
     *     removed node
     * @param revision the intent revision that added the node, or added it again after a removal
     */
    record Member(String uid, boolean wanted, long revision) {}
}
