// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordSubjectId;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/**
 * The union of some fixed map entries and the entries that individual nodes contribute, updated one
 * node at a time. If a key occurs several times, its fixed value applies, or else that of the last
 * node in the natural order. Not thread-safe.
 */
final class PerNodeMapMerger<K extends Comparable<? super K>, V> {
  private final Map<RecordSubjectId, Map<K, V>> byNode = new HashMap<>();
  private final Map<K, PersistentSortedMap<RecordSubjectId, V>> byKey = new HashMap<>();
  private final PersistentSortedMap<K, V> fixed;
  private PersistentSortedMap<K, V> union;

  PerNodeMapMerger() {
    this(Map.of());
  }

  PerNodeMapMerger(Map<K, V> fixed) {
    this.fixed = PersistentSortedMap.copyOf(fixed);
    this.union = this.fixed;
  }

  PersistentSortedMap<K, V> union() {
    return union;
  }

  /** Replaces the entries of a node. */
  void put(RecordSubjectId node, Map<K, V> entries) {
    var before = entries.isEmpty() ? byNode.remove(node) : byNode.put(node, Map.copyOf(entries));
    var keys = new TreeSet<>(entries.keySet());
    keys.addAll(before == null ? Set.of() : before.keySet());
    for (var key : keys) {
      var values =
          byKey.getOrDefault(key, PersistentSortedMap.empty()).with(node, entries.get(key));
      byKey.compute(key, (_, _) -> values.isEmpty() ? null : values);
      var value = values.isEmpty() ? null : values.valueAt(values.size() - 1);
      if (!fixed.containsKey(key) && !Objects.equals(value, union.get(key))) {
        union = union.with(key, value);
      }
    }
  }
}
