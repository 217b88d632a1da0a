// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The immutable, balanced search tree of {@link PersistentSortedMap}. The empty tree is null. A
 * tree is also the map entry at its root. An operation that changes nothing returns its argument.
 */
@SuppressWarnings("ReferenceEquality") // versions share their unchanged subtrees
final class AvlTree<K extends Comparable<? super K>, V> implements Map.Entry<K, V> {
  private final K key;
  private final V value;
  private final @Nullable AvlTree<K, V> left;
  private final @Nullable AvlTree<K, V> right;
  private final int size;
  private final int height;

  private AvlTree(K key, V value, @Nullable AvlTree<K, V> left, @Nullable AvlTree<K, V> right) {
    this.key = key;
    this.value = value;
    this.left = left;
    this.right = right;
    this.size = 1 + sizeOf(left) + sizeOf(right);
    this.height = 1 + Math.max(heightOf(left), heightOf(right));
  }

  static int sizeOf(@Nullable AvlTree<?, ?> tree) {
    return tree == null ? 0 : tree.size;
  }

  static int heightOf(@Nullable AvlTree<?, ?> tree) {
    return tree == null ? 0 : tree.height;
  }

  private AvlTree<K, V> above(@Nullable AvlTree<K, V> newLeft, @Nullable AvlTree<K, V> newRight) {
    return newLeft == left && newRight == right
        ? this
        : new AvlTree<>(key, value, newLeft, newRight);
  }

  /** Returns a balanced tree of this entry between two trees of any height. */
  private AvlTree<K, V> between(@Nullable AvlTree<K, V> low, @Nullable AvlTree<K, V> high) {
    if (low != null && low.height > heightOf(high) + 2) {
      return low.between(low.left, between(low.right, high));
    }
    if (high != null && high.height > heightOf(low) + 2) {
      return high.between(between(low, high.left), high.right);
    }
    if (low != null && low.height > heightOf(high) + 1) {
      var inner = low.right;
      return inner == null || inner.height <= heightOf(low.left)
          ? low.above(low.left, above(inner, high))
          : inner.above(low.above(low.left, inner.left), above(inner.right, high));
    }
    if (high != null && high.height > heightOf(low) + 1) {
      var inner = high.left;
      return inner == null || inner.height <= heightOf(high.right)
          ? high.above(above(low, inner), high.right)
          : inner.above(above(low, inner.left), high.above(inner.right, high.right));
    }
    return above(low, high);
  }

  /** Joins two trees with an entry between them, or without one if the value is null. */
  private static <K extends Comparable<? super K>, V> @Nullable AvlTree<K, V> join(
      @Nullable AvlTree<K, V> low, K key, @Nullable V value, @Nullable AvlTree<K, V> high) {
    if (value != null) {
      return new AvlTree<>(key, value, low, high).between(low, high);
    }
    if (low == null || high == null) {
      return low == null ? high : low;
    }
    var next = at(high, 0);
    return next.between(low, with(high, next.key, null));
  }

  static <K extends Comparable<? super K>, V> @Nullable AvlTree<K, V> with(
      @Nullable AvlTree<K, V> tree, K key, @Nullable V value) {
    if (tree == null) {
      return join(null, key, value, null);
    }
    int order = key.compareTo(tree.key);
    if (order == 0) {
      return value == tree.value ? tree : join(tree.left, tree.key, value, tree.right);
    }
    return order < 0
        ? tree.between(with(tree.left, key, value), tree.right)
        : tree.between(tree.left, with(tree.right, key, value));
  }

  /** Applies the changes in the range {@code [from, to)} of a list with ascending keys. */
  static <K extends Comparable<? super K>, V> @Nullable AvlTree<K, V> withAll(
      @Nullable AvlTree<K, V> tree,
      List<Map.Entry<K, ? extends @Nullable V>> changes,
      int from,
      int to) {
    if (from == to) {
      return tree;
    }
    if (tree == null) {
      int middle = (from + to) >>> 1;
      var change = changes.get(middle);
      return AvlTree.<K, V>join(
          withAll(null, changes, from, middle),
          change.getKey(),
          change.getValue(),
          withAll(null, changes, middle + 1, to));
    }
    int split = from;
    for (int end = to; split < end; ) {
      int middle = (split + end) >>> 1;
      int order = changes.get(middle).getKey().compareTo(tree.key);
      if (order == 0) {
        V value = changes.get(middle).getValue();
        var low = withAll(tree.left, changes, from, middle);
        var high = withAll(tree.right, changes, middle + 1, to);
        return value == tree.value ? tree.between(low, high) : join(low, tree.key, value, high);
      } else if (order < 0) {
        split = middle + 1;
      } else {
        end = middle;
      }
    }
    return tree.between(
        withAll(tree.left, changes, from, split), withAll(tree.right, changes, split, to));
  }

  /** Returns the entries whose keys are less than the limit. */
  static <K extends Comparable<? super K>, V> @Nullable AvlTree<K, V> before(
      @Nullable AvlTree<K, V> tree, K limit) {
    if (tree == null) {
      return null;
    }
    return tree.key.compareTo(limit) < 0
        ? tree.between(tree.left, before(tree.right, limit))
        : before(tree.left, limit);
  }

  /** Returns the entries whose keys are not less than the limit. */
  static <K extends Comparable<? super K>, V> @Nullable AvlTree<K, V> from(
      @Nullable AvlTree<K, V> tree, K limit) {
    if (tree == null) {
      return null;
    }
    return tree.key.compareTo(limit) < 0
        ? from(tree.right, limit)
        : tree.between(from(tree.left, limit), tree.right);
  }

  static <K extends Comparable<? super K>, V> @Nullable V get(@Nullable AvlTree<K, V> tree, K key) {
    while (tree != null) {
      int order = key.compareTo(tree.key);
      if (order == 0) {
        return tree.value;
      }
      tree = order < 0 ? tree.left : tree.right;
    }
    return null;
  }

  /** Returns the entry with the key, or else the next entry above or below it, or null. */
  static <K extends Comparable<? super K>, V> @Nullable AvlTree<K, V> nearest(
      @Nullable AvlTree<K, V> tree, K key, boolean above) {
    AvlTree<K, V> nearest = null;
    while (tree != null) {
      int order = key.compareTo(tree.key);
      if (order == 0) {
        return tree;
      }
      nearest = (order < 0) == above ? tree : nearest;
      tree = order < 0 ? tree.left : tree.right;
    }
    return nearest;
  }

  static <K extends Comparable<? super K>, V> AvlTree<K, V> at(
      @Nullable AvlTree<K, V> tree, int index) {
    if (tree == null) {
      throw new NoSuchElementException();
    }
    int before = sizeOf(tree.left);
    if (index == before) {
      return tree;
    }
    return index < before ? at(tree.left, index) : at(tree.right, index - before - 1);
  }

  @Override
  public K getKey() {
    return key;
  }

  @Override
  public V getValue() {
    return value;
  }

  @Override
  public V setValue(V other) {
    throw new UnsupportedOperationException();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Map.Entry<?, ?> that
        && key.equals(that.getKey())
        && value.equals(that.getValue());
  }

  @Override
  public int hashCode() {
    return key.hashCode() ^ value.hashCode();
  }

  @Override
  public String toString() {
    return key + "=" + value;
  }

  /** Iterates in key order, and can skip the subtrees that two versions share. */
  static final class Cursor<K extends Comparable<? super K>, V>
      implements Iterator<Map.Entry<K, V>> {
    /** The subtree whose entries come first. */
    private @Nullable AvlTree<K, V> whole;

    /** A stack of the trees whose own entries and right subtrees follow. */
    private final ArrayList<AvlTree<K, V>> parents = new ArrayList<>();

    Cursor(@Nullable AvlTree<K, V> root) {
      whole = root;
    }

    /**
     * Skips the next subtree of both cursors if they share it, and otherwise enters the larger one.
     * Returns false if both cursors are at an entry.
     */
    boolean skipOrDescend(Cursor<K, ?> other) {
      if (whole == null && other.whole == null) {
        return false;
      }
      if (whole == other.whole) {
        whole = null;
        other.whole = null;
      } else {
        (sizeOf(whole) >= sizeOf(other.whole) ? this : other).descend();
      }
      return true;
    }

    private void descend() {
      var tree = Objects.requireNonNull(whole);
      parents.add(tree);
      whole = tree.left;
    }

    AvlTree<K, V> peek() {
      while (whole != null) {
        descend();
      }
      return parents.getLast();
    }

    @Override
    public boolean hasNext() {
      return whole != null || !parents.isEmpty();
    }

    @Override
    public Map.Entry<K, V> next() {
      whole = peek().right;
      return parents.removeLast();
    }
  }
}
