// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.intent.Declaration;
import io.selvedge.intent.Declared;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Summarizes which objects a manifest change creates, replaces or deletes, and in which files.
 */
final class EditedObjects {
    private static final int NAMED_MAX = 10;

    private EditedObjects() {}

    /**
     * Returns one summary line for each file whose objects differ between the two sets of manifests.
     */
    static List<String> said(Declared before, Declared then) {
        var was = objects(before);
        var is = objects(then);
        var said = new TreeMap<String, List<String>>();
        is.forEach((key, object) -> {
            var former = was.remove(key);
            if (former == null || !former.content().equals(object.content())) {
                note(said, object, former == null ? "created" : "replaced");
            }
        });
        was.values().forEach(gone -> note(said, gone, "deleted"));
        return said.entrySet().stream()
                .map(file -> "in %s: %s".formatted(file.getKey(), listed(file.getValue())))
                .toList();
    }

    private static Map<String, Declaration> objects(Declared declared) {
        var objects = new LinkedHashMap<String, Declaration>();
        if (declared instanceof Declared.Whole(var all, _)) {
            all.forEach(object -> objects.put(object.key(), object));
        }
        return objects;
    }

    private static void note(Map<String, List<String>> said, Declaration object, String what) {
        said.computeIfAbsent(object.place().file(), _ -> new ArrayList<>())
                .add(object.title() + " " + what);
    }

    private static String listed(List<String> all) {
        int more = all.size() - NAMED_MAX;
        var listed = String.join(", ", all.stream().limit(NAMED_MAX).toList());
        return more > 0 ? "%s, and %d more".formatted(listed, more) : listed;
    }
}
