// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * An immutable map, sorted by the natural order of its keys, whose versions share their unchanged
 * parts. Changing one entry takes logarithmic time, and so does finding that change with {@link
 * #changedKeys}. A stage that remembers its last input can therefore process only what has changed.
 * Values must not be null. Creating a submap takes logarithmic time.
 */
@SuppressWarnings({
  "JdkObsolete", // the model declares its maps as SortedMap, not NavigableMap
  "ReferenceEquality" // versions share their unchanged subtrees
})
public final class PersistentSortedMap<K extends Comparable<? super K>, V> extends AbstractMap<K, V>
    implements SortedMap<K, V> {
  private final @Nullable AvlTree<K, V> root;

  private PersistentSortedMap(@Nullable AvlTree<K, V> root) {
    this.root = root;
  }

  public static <K extends Comparable<? super K>, V> PersistentSortedMap<K, V> empty() {
    return new PersistentSortedMap<K, V>(null);
  }

  /** Returns the argument if it is of this class, and otherwise a copy in the natural order. */
  public static <K extends Comparable<? super K>, V> PersistentSortedMap<K, V> copyOf(
      Map<K, V> map) {
    return map instanceof PersistentSortedMap<K, V> persistent
        ? persistent
        : PersistentSortedMap.<K, V>empty().withAll(map);
  }

  /**
   * Returns the map with one key set, or removed if the value is null. Returns this map if the key
   * already has the identical value.
   */
  public PersistentSortedMap<K, V> with(K key, @Nullable V value) {
    return withRoot(AvlTree.with(root, key, value));
  }

  /** Returns the result of {@link #with}, or this map if the key already has an equal value. */
  public PersistentSortedMap<K, V> withIfDifferent(K key, @Nullable V value) {
    return Objects.equals(get(key), value) ? this : with(key, value);
  }

  /** Returns the result of {@link #with} for all entries, but creates fewer objects. */
  public PersistentSortedMap<K, V> withAll(Map<K, ? extends @Nullable V> changes) {
    var entries = new ArrayList<Entry<K, ? extends @Nullable V>>(changes.entrySet());
    if (!(changes instanceof SortedMap<?, ?> sorted) || sorted.comparator() != null) {
      entries.sort((one, other) -> one.getKey().compareTo(other.getKey()));
    }
    return withRoot(AvlTree.withAll(root, entries, 0, entries.size()));
  }

  private PersistentSortedMap<K, V> withRoot(@Nullable AvlTree<K, V> other) {
    return other == root ? this : new PersistentSortedMap<>(other);
  }

  /**
   * Returns the keys that were added, removed or given an unequal value, in ascending order. The
   * time is linear if neither map was derived from the other or from a common version.
   */
  public List<K> changedKeys(PersistentSortedMap<K, ?> earlier) {
    return changedKeys(earlier, Integer.MAX_VALUE);
  }

  /** Compares any two maps like {@link #changedKeys}. A map of another class is sorted first. */
  public static <K extends Comparable<? super K>, V> List<K> changedKeysBetween(
      Map<K, V> before, Map<K, V> after) {
    return before == after ? List.of() : copyOf(after).changedKeys(copyOf(before));
  }

  private List<K> changedKeys(PersistentSortedMap<K, ?> earlier, int limit) {
    var keys = new ArrayList<K>();
    if (root == earlier.root) {
      return keys;
    }
    var now = new AvlTree.Cursor<>(root);
    var then = new AvlTree.Cursor<>(earlier.root);
    while (now.hasNext() && then.hasNext() && keys.size() < limit) {
      if (now.skipOrDescend(then)) {
        continue;
      }
      var one = now.peek();
      var other = then.peek();
      int order = one.getKey() == other.getKey() ? 0 : one.getKey().compareTo(other.getKey());
      if (order != 0 || !Objects.equals(one.getValue(), other.getValue())) {
        keys.add(order <= 0 ? one.getKey() : other.getKey());
      }
      if (order <= 0) {
        now.next();
      }
      if (order >= 0) {
        then.next();
      }
    }
    var rest = now.hasNext() ? now : then;
    while (rest.hasNext() && keys.size() < limit) {
      keys.add(rest.next().getKey());
    }
    return keys;
  }

  /** Returns whether both maps have the same keys, at the cost of {@link #changedKeys}. */
  public boolean hasSameKeys(PersistentSortedMap<K, ?> other) {
    return size() == other.size()
        && changedKeys(other).stream().allMatch(key -> containsKey(key) && other.containsKey(key));
  }

  /** Returns the entries whose keys start with a prefix. */
  public static <V> PersistentSortedMap<String, V> withPrefix(
      PersistentSortedMap<String, V> map, String prefix) {
    return map.subMap(prefix, prefix + Character.MAX_VALUE);
  }

  @Override
  public PersistentSortedMap<K, V> subMap(K from, K to) {
    return tailMap(from).headMap(to);
  }

  @Override
  public PersistentSortedMap<K, V> headMap(K to) {
    return withRoot(AvlTree.before(root, to));
  }

  @Override
  public PersistentSortedMap<K, V> tailMap(K from) {
    return withRoot(AvlTree.from(root, from));
  }

  /** Returns the entry with the greatest key that is at most the given key, or null. */
  public @Nullable Entry<K, V> floorEntry(K key) {
    return AvlTree.nearest(root, key, false);
  }

  /** Returns the entry with the least key that is at least the given key, or null. */
  public @Nullable Entry<K, V> ceilingEntry(K key) {
    return AvlTree.nearest(root, key, true);
  }

  /**
   * Returns the value at a position in key order, counted from 0.
   *
   * @throws IndexOutOfBoundsException if there is no such position
   */
  public V valueAt(int index) {
    return AvlTree.at(root, Objects.checkIndex(index, size())).getValue();
  }

  /**
   * Returns the value of a key, or null.
   *
   * @throws ClassCastException if the key has another type than the keys of the map
   */
  @Override
  @SuppressWarnings("unchecked") // a key of another type fails in compareTo, as in a TreeMap
  public @Nullable V get(@Nullable Object key) {
    return key == null ? null : AvlTree.get(root, (K) key);
  }

  @Override
  public boolean containsKey(@Nullable Object key) {
    return get(key) != null;
  }

  @Override
  public K firstKey() {
    return AvlTree.at(root, 0).getKey();
  }

  @Override
  public K lastKey() {
    return AvlTree.at(root, size() - 1).getKey();
  }

  @Override
  public @Nullable Comparator<? super K> comparator() {
    return null;
  }

  @Override
  public int size() {
    return AvlTree.sizeOf(root);
  }

  @Override
  public Set<Entry<K, V>> entrySet() {
    return new AbstractSet<>() {
      @Override
      public Iterator<Entry<K, V>> iterator() {
        return new AvlTree.Cursor<>(root);
      }

      @Override
      public int size() {
        return AvlTree.sizeOf(root);
      }
    };
  }

  @Override
  @SuppressWarnings("unchecked") // equal first keys have the same type
  public boolean equals(@Nullable Object other) {
    if (!(other instanceof PersistentSortedMap<?, ?> that)) {
      return super.equals(other);
    }
    return size() == that.size()
        && (isEmpty() || firstKey().equals(that.firstKey()))
        && changedKeys((PersistentSortedMap<K, ?>) that, 1).isEmpty();
  }

  @Override
  public int hashCode() {
    return entrySet().hashCode();
  }

  /** Returns the length of the longest path in the tree. */
  int height() {
    return AvlTree.heightOf(root);
  }
}
