// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.json.JsonCodec;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The fields of a manifest as one line of JSON, which needs much less memory than a tree. */
public record ManifestJson(String text) {
  /** The manifest of an object that is never stored. */
  public static final ManifestJson EMPTY = new ManifestJson("{}");

  /** Serializes nested maps, lists and scalar values. */
  public static ManifestJson of(Object fields) {
    return new ManifestJson(JsonCodec.write(fields));
  }

  /** Returns the fields as nested maps and lists. */
  public Map<String, Object> fields() {
    return JsonCodec.read(text);
  }

  /**
   * Returns a copy with one field set, or removed if the value is null.
   *
   * @param path the names of the field's parents, followed by its own name
   */
  public ManifestJson with(@Nullable Object value, String... path) {
    return of(with(fields(), List.of(path), value));
  }

  private static Map<?, ?> with(Map<?, ?> fields, List<String> path, @Nullable Object value) {
    var copy = new TreeMap<Object, Object>(fields);
    copy.compute(
        path.getFirst(),
        (_, child) -> {
          if (path.size() == 1 || (child == null && value == null)) {
            return value;
          }
          return with(
              child instanceof Map<?, ?> map ? map : Map.of(), path.subList(1, path.size()), value);
        });
    return copy;
  }
}
