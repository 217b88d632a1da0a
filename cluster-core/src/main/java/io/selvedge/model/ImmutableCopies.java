// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Creates unmodifiable copies and combinations of collections. */
public final class ImmutableCopies {
  private ImmutableCopies() {}

  /** Returns a copy with the same order. */
  public static <T> SortedSet<T> sortedSet(SortedSet<T> values) {
    return Collections.unmodifiableSortedSet(new TreeSet<>(values));
  }

  /** Returns a copy with the same order. */
  public static <K, V> SortedMap<K, V> sortedMap(SortedMap<K, V> entries) {
    return Collections.unmodifiableSortedMap(new TreeMap<>(entries));
  }

  /** Returns a copy in natural key order that also has a copy of each value. */
  public static <K, V> SortedMap<K, V> sortedMap(
      SortedMap<K, V> entries, UnaryOperator<V> copyValue) {
    var copy = new TreeMap<K, V>();
    entries.forEach((key, value) -> copy.put(key, copyValue.apply(value)));
    return Collections.unmodifiableSortedMap(copy);
  }

  /** Returns the elements of the first collection, followed by those of the second. */
  public static <T> List<T> concat(Collection<? extends T> first, Collection<? extends T> second) {
    return Stream.<T>concat(first.stream(), second.stream()).toList();
  }

  /** Returns the elements of both collections in their natural order. */
  public static <T extends Comparable<? super T>> SortedSet<T> union(
      Collection<T> first, Collection<T> second) {
    var all = new TreeSet<T>(first);
    all.addAll(second);
    return Collections.unmodifiableSortedSet(all);
  }
}
