// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.fabric;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.entity.MessageChunks;
import io.selvedge.actors.entity.Query;
import io.selvedge.actors.entity.QueryResult;
import io.selvedge.actors.fabric.FabricState.Founded;
import io.selvedge.actors.fabric.FabricState.Member;
import java.util.Map;
import java.util.stream.Stream;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * What a Cluster tells those who command other entities in its name: who is who, and under which
 * mandate, at one moment; a later one supersedes it. It is read page by page, and a page is a
 * directory that is not whole.
 *
 * @param mandate {@link IntentVersion#NONE} before the fabric was created
 * @param digest of the intent that the mandate is for; empty while that is taken in
 * @param size of members and named in all
 * @param members by name, also those that are wanted no more
 * @param named Communities and services that were ever seen, by {@code kind name}
 */
public record NodeDirectory(
        String cluster,
        IntentVersion mandate,
        String digest,
        int size,
        PSortedMap<String, Member> members,
        PSortedMap<String, EntityId> named)
        implements QueryResult {
    /** Before there is a fabric. */
    public static final NodeDirectory UNBORN =
            new NodeDirectory("", IntentVersion.NONE, "", 0, TreePMap.empty(), TreePMap.empty());

    /** Asks for the page behind a node's name and a key of {@link NodeDirectory#named}. */
    public record Behind(String node, String entity) implements Query<NodeDirectory> {
        public static final Behind NOBODY = new Behind("", "");

        @Override
        public Class<NodeDirectory> result() {
            return NodeDirectory.class;
        }

        NodeDirectory of(Founded state, int max) {
            var rest =
                    Stream.<Map.Entry<String, ?>>concat(
                            state.members().tailMap(node, false).entrySet().stream(),
                            state.named().tailMap(entity, false).entrySet().stream());
            PSortedMap<String, Member> members = TreePMap.empty();
            PSortedMap<String, EntityId> named = TreePMap.empty();
            for (var each : MessageChunks.first(rest.iterator(), Behind::size, max)) {
                if (each.getValue() instanceof Member member) {
                    members = members.plus(each.getKey(), member);
                } else if (each.getValue() instanceof EntityId id) {
                    named = named.plus(each.getKey(), id);
                }
            }
            return new NodeDirectory(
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
    public boolean isWhole() {
        return members.size() + named.size() == size;
    }

    /** Whether nothing has changed since, for all that can be told from a page. */
    public boolean agreesWith(NodeDirectory other) {
        return mandate.equals(other.mandate)
                && digest.equals(other.digest)
                && size == other.size
                && cluster.equals(other.cluster);
    }

    /** The query for the next page. */
    public Behind next() {
        return new Behind(
                members.isEmpty() ? "" : members.lastKey(), named.isEmpty() ? "" : named.lastKey());
    }

    /** With the page that {@link #next} asked for. */
    public NodeDirectory with(NodeDirectory page) {
        return new NodeDirectory(
                cluster,
                mandate,
                digest,
                size,
                members.plusAll(page.members),
                named.plusAll(page.named));
    }
}
