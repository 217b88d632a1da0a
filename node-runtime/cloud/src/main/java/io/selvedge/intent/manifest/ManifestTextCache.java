// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.DeclaredObject;
import io.selvedge.intent.LastGoodObjects;
import io.selvedge.intent.LastGoodObjects.AcceptedObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.common.FlowStyle;

/**
 * Serializes declarations as single-line YAML and caches the text of each declaration that is still
 * in use. The cache saves most of the work, because typically only one of thousands of objects
 * changes at a time.
 */
final class ManifestTextCache {
    private static final DumpSettings LINE =
            DumpSettings.builder()
                    .setDereferenceAliases(true)
                    .setDefaultFlowStyle(FlowStyle.FLOW)
                    .setWidth(Integer.MAX_VALUE)
                    .build();

    private IdentityHashMap<DeclaredObject, String> written = new IdentityHashMap<>();
    private Map<String, String> files = new HashMap<>();

    /** Returns the single-line manifest of each object, in the order of the objects. */
    List<String> of(LastGoodObjects good) {
        var now = new IdentityHashMap<DeclaredObject, String>();
        var texts = new ArrayList<String>();
        for (var declaration :
                good.objects().values().stream().map(AcceptedObject::declaration).toList()) {
            var text = written.get(declaration);
            if (text == null) {
                text = line(ManifestWriter.writeCompatible(declaration));
            }
            now.put(declaration, text);
            texts.add(text);
        }
        written = now;
        return texts;
    }

    /**
     * Returns the single-line YAML mapping {@code file: NAME} for each source file of the objects,
     * by file name.
     */
    Map<String, String> files(LastGoodObjects good) {
        var before = files;
        files = new HashMap<>();
        for (var object : good.objects().values()) {
            files.put(
                    object.file(),
                    before.computeIfAbsent(object.file(), file -> line(Map.of("file", file))));
        }
        return files;
    }

    /** Serializes a value as single-line YAML without a trailing newline. */
    static String line(Object value) {
        return new Dump(LINE).dumpToString(value).strip();
    }
}
