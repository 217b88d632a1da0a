// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.DeclaredObject;
import io.selvedge.intent.IntentKind;
import io.selvedge.intent.LastGoodObjects;
import io.selvedge.intent.LastGoodObjects.AcceptedObject;
import io.selvedge.model.Digests;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serializes accepted objects as single-line YAML, and hashes them. Only the objects that changed
 * since the previous call are processed, because typically one of thousands changes at a time.
 */
final class ManifestTextCache {
    private final SortedMap<String, Text> policies = new TreeMap<>();
    private final SortedMap<String, Text> others = new TreeMap<>();
    private LastGoodObjects current = LastGoodObjects.EMPTY;
    private long policyLength;

    private long othersLength;

    /** The sum of the hashes of all objects, which one object can update. */
    private long hashSum;

    /**
     * The text of one object.
     *
     * @param file the YAML mapping {@code file: NAME} with the object's source file
     */
    private record Text(String file, String manifest) {
        /** Returns the document that stores the object: the file mapping with a second field. */
        String document() {
            return "--- " + file.substring(0, file.length() - 1) + ", object: " + manifest + "}";
        }

        long hash() {
            return HexFormat.fromHexDigitsToLong(Digests.shortHex(manifest));
        }
    }

    /** Makes the given objects the subject of all other methods. */
    void update(LastGoodObjects good) {
        // Serialize first, so that a failure such as a lack of memory leaves the cache unchanged.
        var files = new HashMap<String, String>();
        var changes = new HashMap<String, @Nullable Text>();
        for (var key : good.changedKeys(current)) {
            var object = good.objects().get(key);
            changes.put(key, object == null ? null : text(object, files));
        }
        for (var key : changes.keySet()) {
            var texts = textsOf(key);
            var now = changes.get(key);
            var before = now == null ? texts.remove(key) : texts.put(key, now);
            count(key, before, -1);
            count(key, now, 1);
        }
        current = good;
    }

    private static Text text(AcceptedObject object, Map<String, String> files) {
        return new Text(
                object.declaration() instanceof DeclaredObject.OfFabric fabric
                                && fabric.fromKubernetes()
                        ? line(new TreeMap<>(Map.of("file", object.file(), "kubernetes", true)))
                        : files.computeIfAbsent(object.file(), file -> line(Map.of("file", file))),
                line(ManifestWriter.writeCompatible(object.declaration())));
    }

    private void count(String key, @Nullable Text text, int sign) {
        if (text == null) {
            return;
        }
        hashSum += sign * text.hash();
        long length = (long) sign * text.document().length();
        if (IntentKind.isPolicyKey(key)) {
            policyLength += length;
        } else {
            othersLength += length;
        }
    }

    private SortedMap<String, Text> textsOf(String key) {
        return IntentKind.isPolicyKey(key) ? policies : others;
    }

    /** Returns the document that stores the object with the given key, which must exist. */
    String document(String key) {
        return Objects.requireNonNull(textsOf(key).get(key)).document();
    }

    /** Returns the documents of either the objects for network policies or all other objects. */
    Stream<String> documents(boolean forPolicies) {
        return (forPolicies ? policies : others).values().stream().map(Text::document);
    }

    /** Returns the total length of the documents of the objects for network policies. */
    long policyLength() {
        return policyLength;
    }

    /** Returns the total length of the documents of all other objects. */
    long othersLength() {
        return othersLength;
    }

    /** Returns the {@link IntentHash} of the objects. */
    String hash() {
        return Digests.shortHex(Long.toString(hashSum));
    }

    /** Serializes a value as single-line YAML without a trailing newline. */
    static String line(Object value) {
        return SingleLineYaml.of(value);
    }
}
