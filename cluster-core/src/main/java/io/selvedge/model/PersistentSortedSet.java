// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.AbstractSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** An immutable sorted set with the properties of {@link PersistentSortedMap}. */
@SuppressWarnings("JdkObsolete") // the model declares its sets as SortedSet, not NavigableSet
public final class PersistentSortedSet<K extends Comparable<? super K>> extends AbstractSet<K>
    implements SortedSet<K> {
  private final PersistentSortedMap<K, Boolean> map;

  private PersistentSortedSet(PersistentSortedMap<K, Boolean> map) {
    this.map = map;
  }

  public static <K extends Comparable<? super K>> PersistentSortedSet<K> empty() {
    return new PersistentSortedSet<>(PersistentSortedMap.<K, Boolean>empty());
  }

  /** Returns the argument if it is of this class, and otherwise a copy in the natural order. */
  public static <K extends Comparable<? super K>> PersistentSortedSet<K> copyOf(
      Collection<K> elements) {
    if (elements instanceof PersistentSortedSet<K> persistent) {
      return persistent;
    }
    var all = new TreeMap<K, Boolean>();
    elements.forEach(each -> all.put(each, true));
    return new PersistentSortedSet<>(PersistentSortedMap.copyOf(all));
  }

  /** Returns the set with an element present or absent, or this set if nothing changes. */
  public PersistentSortedSet<K> with(K element, boolean present) {
    return contains(element) == present
        ? this
        : new PersistentSortedSet<>(map.with(element, present ? true : null));
  }

  /** Returns the elements that only one of the sets contains, in ascending order. */
  public List<K> changedElements(PersistentSortedSet<K> earlier) {
    return map.changedKeys(earlier.map);
  }

  /** Returns the greatest element that is at most the given one, or null. */
  public @Nullable K floor(K element) {
    var entry = map.floorEntry(element);
    return entry == null ? null : entry.getKey();
  }

  @Override
  public boolean contains(@Nullable Object element) {
    return map.containsKey(element);
  }

  @Override
  public Iterator<K> iterator() {
    return map.keySet().iterator();
  }

  @Override
  public int size() {
    return map.size();
  }

  @Override
  public @Nullable Comparator<? super K> comparator() {
    return null;
  }

  @Override
  public PersistentSortedSet<K> subSet(K from, K to) {
    return new PersistentSortedSet<>(map.subMap(from, to));
  }

  @Override
  public PersistentSortedSet<K> headSet(K to) {
    return new PersistentSortedSet<>(map.headMap(to));
  }

  @Override
  public PersistentSortedSet<K> tailSet(K from) {
    return new PersistentSortedSet<>(map.tailMap(from));
  }

  @Override
  public K first() {
    return map.firstKey();
  }

  @Override
  public K last() {
    return map.lastKey();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof PersistentSortedSet<?> that
        ? map.equals(that.map)
        : super.equals(other);
  }

  @Override
  public int hashCode() {
    return map.keySet().hashCode();
  }
}
