// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.model.TextFormatting;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Summarizes which objects a manifest change creates, replaces or deletes, and in which files. */
final class ManifestEditSummary {
  private static final int MAX_LISTED_OBJECTS = 10;

  private ManifestEditSummary() {}

  /**
   * Returns one summary line for each file whose objects differ between the two sets of manifests.
   */
  static List<String> describe(IntentSourceReadResult before, IntentSourceReadResult after) {
    var oldObjects = objects(before);
    var newObjects = objects(after);
    var editsByFile = new TreeMap<String, List<String>>();
    newObjects.forEach((key, object) -> {
      var previous = oldObjects.remove(key);
      if (previous == null || !previous.content().equals(object.content())) {
        note(editsByFile, object, previous == null ? "created" : "replaced");
      }
    });
    oldObjects.values().forEach(deleted -> note(editsByFile, deleted, "deleted"));
    return editsByFile.entrySet().stream()
        .map(file -> "in %s: %s".formatted(file.getKey(), listed(file.getValue())))
        .toList();
  }

  private static Map<String, DeclaredManifestObject> objects(IntentSourceReadResult declared) {
    var objects = new LinkedHashMap<String, DeclaredManifestObject>();
    if (declared instanceof IntentSourceReadResult.Snapshot(var all, _)) {
      all.forEach(object -> objects.put(object.key(), object));
    }
    return objects;
  }

  private static void note(
      Map<String, List<String>> editsByFile, DeclaredManifestObject object, String action) {
    editsByFile
        .computeIfAbsent(object.location().file(), _ -> new ArrayList<>())
        .add(object.title() + " " + action);
  }

  private static String listed(List<String> all) {
    int more = all.size() - MAX_LISTED_OBJECTS;
    var listed = TextFormatting.first(all, MAX_LISTED_OBJECTS);
    return more > 0 ? "%s, and %d more".formatted(listed, more) : listed;
  }
}
