// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds the keys of a map by the terms that their values contain, such as the Communities that list
 * a node. Each query names a version of the map, and first indexes the entries in which that
 * version differs from the version of the previous query. Not thread-safe.
 *
 * @param <T> the type of the terms
 * @param <V> the type of the map's values
 */
public final class InvertedIndex<T extends Comparable<? super T>, V> {
  private final Function<V, Collection<T>> termsOf;
  private final NavigableMap<T, SortedSet<String>> keys = new TreeMap<>();

  /** The map that the index describes; null at first and after an update has failed. */
  private @Nullable PersistentSortedMap<String, V> indexed;

  /**
   * Creates an empty index.
   *
   * @param termsOf returns the terms of a value, and the same terms for equal values
   */
  public InvertedIndex(Function<V, Collection<T>> termsOf) {
    this.termsOf = termsOf;
  }

  /** Returns the keys whose values have a term. The next query may change the returned set. */
  public SortedSet<String> keys(PersistentSortedMap<String, V> map, T term) {
    update(map);
    return Collections.unmodifiableSortedSet(keys.getOrDefault(term, Collections.emptySortedSet()));
  }

  /** Returns the terms of all values. The next query may change the returned set. */
  public NavigableSet<T> terms(PersistentSortedMap<String, V> map) {
    update(map);
    return Collections.unmodifiableNavigableSet(keys.navigableKeySet());
  }

  private void update(PersistentSortedMap<String, V> map) {
    var before = indexed;
    indexed = null;
    if (before == null) {
      keys.clear();
      before = PersistentSortedMap.empty();
    }
    for (var key : map.changedKeys(before)) {
      for (var term : termsAt(before, key)) {
        keys.computeIfPresent(term, (_, own) -> own.remove(key) && own.isEmpty() ? null : own);
      }
      for (var term : termsAt(map, key)) {
        keys.computeIfAbsent(term, _ -> new TreeSet<>()).add(key);
      }
    }
    indexed = map;
  }

  private Collection<T> termsAt(Map<String, V> map, String key) {
    var value = map.get(key);
    return value == null ? List.of() : termsOf.apply(value);
  }
}
