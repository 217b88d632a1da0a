// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.PersistentSortedMap;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the union of two large maps of resources at the cost of their changes. Not thread-safe.
 */
final class IncrementalMapUnion<R extends HostNetworkResource> {
  private PersistentSortedMap<String, PlannedHostResource<R>> first = PersistentSortedMap.empty();
  private PersistentSortedMap<String, PlannedHostResource<R>> second = PersistentSortedMap.empty();
  private PersistentSortedMap<String, PlannedHostResource<R>> union = PersistentSortedMap.empty();

  /** Returns the union of both maps. The first map's reason applies to a resource in both. */
  PersistentSortedMap<String, PlannedHostResource<R>> of(
      PersistentSortedMap<String, PlannedHostResource<R>> newFirst,
      PersistentSortedMap<String, PlannedHostResource<R>> newSecond) {
    if (second.isEmpty() || newSecond.isEmpty()) {
      // The union starts as the first map, with which it then shares most of its memory.
      first = newFirst;
      second = PersistentSortedMap.empty();
      union = newFirst;
    }
    var changes = new TreeMap<String, @Nullable PlannedHostResource<R>>();
    for (var keys : List.of(newFirst.changedKeys(first), newSecond.changedKeys(second))) {
      keys.forEach(key -> changes.put(key, newFirst.getOrDefault(key, newSecond.get(key))));
    }
    first = newFirst;
    second = newSecond;
    union = union.withAll(changes);
    return union;
  }
}
