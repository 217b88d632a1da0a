// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.model.Bytes;
import io.selvedge.replication.record.Sha256;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** From the objects of a kind that there are to those that are wanted; nothing between equals. */
final class ObjectDiff {

    private static final String HASH = "selvedge.io/hash";
    private static final int HASH_LENGTH = 12;

    /** The server spells these in its own way, 1Gi for 1024Mi: the hash tells of their changes. */
    static final String RESOURCES = "resources";

    private ObjectDiff() {}

    static List<ApiWrite> between(
            ManagedKind kind, LiveObjects live, Collection<ObjectNode> wanted) {
        var writes = new ArrayList<ApiWrite>();
        var others = new TreeMap<>(live.of(kind));
        if (kind == ManagedKind.DAEMON_SET) {
            others.remove(
                    PodTemplates.CLOUD); // It is Helm's, whatever a former release wrote on it.
        }
        for (var each : wanted) {
            var object = hashed(each);
            var there = others.remove(object.at("/metadata/name").asText());
            if (there == null || !holds(there, object)) {
                writes.add(new ApiWrite.Apply(kind, object));
            }
        }
        others.forEach((name, object) -> {
            var metadata = object.path("metadata");
            if (metadata.path("labels")
                            .path(ManagedKind.MANAGED_BY)
                            .asText()
                            .equals(ManagedKind.MANAGER)
                    && !isGoing(object)) {
                writes.add(new ApiWrite.Delete(kind, name, metadata.path("uid").asText()));
            }
        });
        return writes;
    }

    static boolean isGoing(JsonNode object) {
        return object.path("metadata").hasNonNull("deletionTimestamp");
    }

    /**
     * A copy that tells by an annotation what it said, so that a field that goes is a difference
     * too.
     */
    static ObjectNode hashed(ObjectNode object) {
        var copy = object.deepCopy();
        copy.withObject("/metadata/annotations").put(HASH, digest(object.toString()));
        return copy;
    }

    static String hashOf(JsonNode object) {
        return object.at("/metadata/annotations").path(HASH).asText();
    }

    static String digest(String text) {
        return Sha256.of(Bytes.of(text.getBytes(StandardCharsets.UTF_8)))
                .hex()
                .substring(0, HASH_LENGTH);
    }

    /** Whether it says all that is wanted; the server and others may have added to it. */
    private static boolean holds(JsonNode there, JsonNode wanted) {
        if (wanted.isObject()) {
            return wanted.properties().stream()
                    .filter(field -> !field.getKey().equals(RESOURCES))
                    .allMatch(field -> holds(there.path(field.getKey()), field.getValue()));
        }
        if (wanted.isArray()) {
            return items(wanted)
                    .allMatch(item -> items(there).anyMatch(other -> holds(other, item)));
        }
        return there.asText().equals(wanted.asText());
    }

    private static Stream<JsonNode> items(JsonNode array) {
        return IntStream.range(0, array.size()).mapToObj(array::path);
    }
}
