// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.fabric;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.selvedge.actors.command.FabricCommand;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.entity.MessageChunks;
import io.selvedge.actors.entity.QueryResult;
import io.selvedge.actors.fabric.FabricState.Founded;
import io.selvedge.actors.fabric.FabricState.Member;
import java.util.Map;
import java.util.stream.Stream;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * A snapshot of the Fabric entity's directory: the uid of each node, the known Communities and
 * services, and the current intent version. Senders need the directory to address the other
 * entities.
 *
 * <p>The directory is read page by page. Each page is an incomplete instance of this record.
 *
 * @param mandate the current intent version, or {@link IntentVersion#NONE} if the fabric has not
 *     been created
 * @param digest the digest of the current intent; empty while an intent is only partly applied
 * @param size the total number of nodes, Communities and services on all pages
 * @param members all nodes by name, including removed nodes
 * @param named all Communities and services that were ever declared, keyed by {@code kind name}
 */
public record FabricMemberIndex(
        String cluster,
        IntentVersion mandate,
        String digest,
        int size,
        PSortedMap<String, Member> members,
        PSortedMap<String, EntityId> named)
        implements QueryResult {
    /** The empty directory of a fabric that has not been created. */
    public static final FabricMemberIndex EMPTY =
            new FabricMemberIndex(
                    "", IntentVersion.NONE, "", 0, TreePMap.empty(), TreePMap.empty());

    /**
     * A query for the directory page that starts after the given node name and the given key of
     * {@link FabricMemberIndex#named}.
     */
    public record PageQuery(String node, String entity) implements EntityQuery<FabricMemberIndex> {
        public static final PageQuery FIRST = new PageQuery("", "");

        /** Requests a page without entries, which suffices for {@link #sameVersionAs}. */
        public static final PageQuery VERSION = new PageQuery("\uffff", "\uffff");

        @Override
        public Class<FabricMemberIndex> result() {
            return FabricMemberIndex.class;
        }

        FabricMemberIndex of(Founded state, int max) {
            var rest =
                    Stream.<Map.Entry<String, ?>>concat(
                            state.members().tailMap(node, false).entrySet().stream(),
                            state.named().tailMap(entity, false).entrySet().stream());
            PSortedMap<String, Member> members = TreePMap.empty();
            PSortedMap<String, EntityId> named = TreePMap.empty();
            for (var each : MessageChunks.first(rest.iterator(), PageQuery::size, max)) {
                if (each.getValue() instanceof Member member) {
                    members = members.plus(each.getKey(), member);
                } else if (each.getValue() instanceof EntityId id) {
                    named = named.plus(each.getKey(), id);
                }
            }
            return new FabricMemberIndex(
                    state.cluster(),
                    new IntentVersion(state.published().epoch(), state.revision()),
                    state.digest(),
                    state.members().size() + state.named().size(),
                    members,
                    named);
        }

        private static int size(Map.Entry<String, ?> entry) {
            return entry.getValue() instanceof Member member
                    ? MessageChunks.size(entry.getKey(), member.uid())
                    : MessageChunks.size(entry.getKey(), entry.getKey());
        }
    }

    @JsonIgnore
    public boolean isComplete() {
        return members.size() + named.size() == size;
    }

    /**
     * Returns whether two pages or directories have the same cluster, version, digest and size,
     * which indicates that the directory has not changed.
     */
    public boolean sameVersionAs(FabricMemberIndex other) {
        return mandate.equals(other.mandate)
                && digest.equals(other.digest)
                && size == other.size
                && cluster.equals(other.cluster);
    }

    /**
     * Returns this directory as it is after the Fabric entity has accepted a command that changes
     * no node. The caller must compare the result with the entity's current version.
     */
    public FabricMemberIndex after(FabricCommand.Intend command) {
        var more = named;
        for (var entity : command.named()) {
            more = more.plus(entity.toString(), entity);
        }
        return new FabricMemberIndex(
                cluster,
                new IntentVersion(mandate.epoch(), mandate.revision() + 1),
                command.whole() ? command.digest() : "",
                members.size() + more.size(),
                members,
                more);
    }

    /** Returns whether a Community, service or membership was ever declared. */
    public boolean isNamed(EntityKind kind, String name) {
        return named.containsKey(new EntityId(kind, name).toString());
    }

    /** Returns the query for the next page of the directory. */
    public PageQuery next() {
        return new PageQuery(
                members.isEmpty() ? "" : members.lastKey(), named.isEmpty() ? "" : named.lastKey());
    }

    /** Returns this directory merged with the page that was requested with {@link #next}. */
    public FabricMemberIndex with(FabricMemberIndex page) {
        return new FabricMemberIndex(
                cluster,
                mandate,
                digest,
                size,
                members.plusAll(page.members),
                named.plusAll(page.named));
    }
}
