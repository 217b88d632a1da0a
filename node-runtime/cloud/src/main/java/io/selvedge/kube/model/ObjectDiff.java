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

/**
 * Computes the API writes that turn the existing objects of one kind into the desired objects. Objects that already match cause no write.
 */
final class ObjectDiff {

    private static final String HASH = "selvedge.io/hash";
    private static final int HASH_LENGTH = 12;

    /**
     * The field that is excluded from comparison, because the API server normalizes quantities (1024Mi becomes 1Gi). The hash annotation detects changes to it.
     */
    static final String RESOURCES = "resources";

    private ObjectDiff() {}

    static List<ApiWrite> between(
            ManagedKind kind, LiveObjects live, Collection<ObjectNode> wanted) {
        var writes = new ArrayList<ApiWrite>();
        var others = new TreeMap<>(live.of(kind));
        if (kind == ManagedKind.DAEMON_SET) {
            others.remove(
                    PodTemplates.CLOUD); // Helm owns this DaemonSet, even if an earlier release
                                         // labeled it as the operator's.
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
     * Returns a copy that is annotated with a hash of the object's content, so that a removed field is also detected as a difference.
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

    /**
     * Returns whether the existing object contains all desired values. The API server and other controllers may have added more.
     */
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
