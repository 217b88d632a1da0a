// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * An immutable map, sorted by its string keys, whose versions share their unchanged parts. Changing
 * one entry takes logarithmic time, and so does finding that change with {@link #changedKeys}. A
 * stage that remembers its last input can therefore process only what has changed. Values must not
 * be null. The implementation is an AVL tree.
 */
@SuppressWarnings("JdkObsolete") // the model declares its maps as SortedMap, not NavigableMap
public final class PersistentSortedMap<V> extends AbstractMap<String, V>
        implements SortedMap<String, V> {
    private final @Nullable Tree<V> root;

    private record Tree<V>(
            String key,
            V value,
            @Nullable Tree<V> left,
            @Nullable Tree<V> right,
            int size,
            int height) {
        Tree(String key, V value, @Nullable Tree<V> left, @Nullable Tree<V> right) {
            this(
                    key,
                    value,
                    left,
                    right,
                    1 + sizeOf(left) + sizeOf(right),
                    1 + Math.max(heightOf(left), heightOf(right)));
        }

        Tree<V> above(@Nullable Tree<V> newLeft, @Nullable Tree<V> newRight) {
            return new Tree<>(key, value, newLeft, newRight);
        }
    }

    private PersistentSortedMap(@Nullable Tree<V> root) {
        this.root = root;
    }

    public static <V> PersistentSortedMap<V> empty() {
        return new PersistentSortedMap<>(null);
    }

    /** Returns the argument if it is of this class, and otherwise a copy in the natural order. */
    public static <V> PersistentSortedMap<V> copyOf(SortedMap<String, V> map) {
        if (map instanceof PersistentSortedMap<V> persistent) {
            return persistent;
        }
        var entries = new ArrayList<>(map.entrySet());
        if (map.comparator() != null) {
            entries.sort(Entry.comparingByKey());
        }
        return new PersistentSortedMap<>(build(entries, 0, entries.size()));
    }

    private static <V> @Nullable Tree<V> build(List<Entry<String, V>> sorted, int from, int to) {
        if (from == to) {
            return null;
        }
        int middle = (from + to) >>> 1;
        var entry = sorted.get(middle);
        return new Tree<>(
                entry.getKey(),
                entry.getValue(),
                build(sorted, from, middle),
                build(sorted, middle + 1, to));
    }

    /** Returns the map with one key set, or removed if the value is null. */
    public PersistentSortedMap<V> with(String key, @Nullable V value) {
        return value == null && !containsKey(key)
                ? this
                : new PersistentSortedMap<>(with(root, key, value));
    }

    private static <V> @Nullable Tree<V> with(
            @Nullable Tree<V> tree, String key, @Nullable V value) {
        if (tree == null) {
            return value == null ? null : new Tree<>(key, value, null, null);
        }
        int order = key.compareTo(tree.key);
        if (order != 0) {
            return order < 0
                    ? balanced(tree, with(tree.left, key, value), tree.right)
                    : balanced(tree, tree.left, with(tree.right, key, value));
        }
        if (value != null) {
            return new Tree<>(tree.key, value, tree.left, tree.right);
        }
        if (tree.right == null) {
            return tree.left;
        }
        var next = at(tree.right, 0);
        return balanced(next, tree.left, with(tree.right, next.key, null));
    }

    /** Joins two trees, whose heights differ by at most two, with the entry of {@code top}. */
    private static <V> Tree<V> balanced(
            Tree<V> top, @Nullable Tree<V> left, @Nullable Tree<V> right) {
        if (left != null && left.height > heightOf(right) + 1) {
            var inner = left.right;
            return inner == null || inner.height <= heightOf(left.left)
                    ? left.above(left.left, top.above(inner, right))
                    : inner.above(left.above(left.left, inner.left), top.above(inner.right, right));
        }
        if (right != null && right.height > heightOf(left) + 1) {
            var inner = right.left;
            return inner == null || inner.height <= heightOf(right.right)
                    ? right.above(top.above(left, inner), right.right)
                    : inner.above(
                            top.above(left, inner.left), right.above(inner.right, right.right));
        }
        return top.above(left, right);
    }

    /**
     * Returns the keys that were added, removed or given an unequal value, in ascending order. The
     * time is linear if neither map was derived from the other or from a common version.
     */
    @SuppressWarnings("ReferenceEquality") // versions share their unchanged subtrees
    public List<String> changedKeys(PersistentSortedMap<?> earlier) {
        var keys = new ArrayList<String>();
        var now = new Cursor<>(root);
        var then = new Cursor<>(earlier.root);
        while (now.hasNext() && then.hasNext()) {
            var one = now.rest.getFirst();
            var other = then.rest.getFirst();
            if (one != other && Math.max(one.size, other.size) > 1) {
                (one.size >= other.size ? now : then).split();
                continue;
            }
            int order = one.key.compareTo(other.key);
            if (order != 0 || !Objects.equals(one.value, other.value)) {
                keys.add(order <= 0 ? one.key : other.key);
            }
            if (order <= 0) {
                now.rest.pop();
            }
            if (order >= 0) {
                then.rest.pop();
            }
        }
        (now.hasNext() ? now : then).forEachRemaining(entry -> keys.add(entry.getKey()));
        return keys;
    }

    /** Iterates in key order. The entries that remain are those of a stack of subtrees. */
    private static final class Cursor<V> implements Iterator<Entry<String, V>> {
        private final Deque<Tree<V>> rest = new ArrayDeque<>();

        Cursor(@Nullable Tree<V> root) {
            push(root);
        }

        private void push(@Nullable Tree<V> tree) {
            if (tree != null) {
                rest.push(tree);
            }
        }

        /** Replaces the next subtree with its left part, its own entry and its right part. */
        void split() {
            var tree = rest.pop();
            push(tree.right);
            push(tree.above(null, null));
            push(tree.left);
        }

        @Override
        public boolean hasNext() {
            return !rest.isEmpty();
        }

        @Override
        public Entry<String, V> next() {
            while (rest.getFirst().left != null) {
                split();
            }
            var tree = rest.pop();
            push(tree.right);
            return Map.entry(tree.key, tree.value);
        }
    }

    /** Returns the entries whose keys start with a prefix. The time depends on their number. */
    public SortedMap<String, V> withPrefix(String prefix) {
        return subMap(prefix, prefix + Character.MAX_VALUE);
    }

    @Override
    public SortedMap<String, V> subMap(String from, String to) {
        return range(from, to);
    }

    @Override
    public SortedMap<String, V> headMap(String to) {
        return range("", to);
    }

    @Override
    public SortedMap<String, V> tailMap(String from) {
        return range(from, null);
    }

    private SortedMap<String, V> range(String from, @Nullable String to) {
        var entries = new ArrayList<Entry<String, V>>();
        collect(root, from, to, entries);
        return new PersistentSortedMap<>(build(entries, 0, entries.size()));
    }

    private static <V> void collect(
            @Nullable Tree<V> tree, String from, @Nullable String to, List<Entry<String, V>> into) {
        if (tree == null) {
            return;
        }
        boolean reachesStart = tree.key.compareTo(from) >= 0;
        boolean precedesEnd = to == null || tree.key.compareTo(to) < 0;
        if (reachesStart) {
            collect(tree.left, from, to, into);
        }
        if (reachesStart && precedesEnd) {
            into.add(Map.entry(tree.key, tree.value));
        }
        if (precedesEnd) {
            collect(tree.right, from, to, into);
        }
    }

    /**
     * Returns the value at a position in key order, counted from 0.
     *
     * @throws IndexOutOfBoundsException if there is no such position
     */
    public V valueAt(int index) {
        return at(root, Objects.checkIndex(index, size())).value;
    }

    private static <V> Tree<V> at(@Nullable Tree<V> tree, int index) {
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
    public @Nullable V get(@Nullable Object key) {
        var tree = root;
        while (tree != null && key instanceof String text) {
            int order = text.compareTo(tree.key);
            if (order == 0) {
                return tree.value;
            }
            tree = order < 0 ? tree.left : tree.right;
        }
        return null;
    }

    @Override
    public boolean containsKey(@Nullable Object key) {
        return get(key) != null;
    }

    @Override
    public String firstKey() {
        return at(root, 0).key;
    }

    @Override
    public String lastKey() {
        return at(root, size() - 1).key;
    }

    @Override
    public @Nullable Comparator<? super String> comparator() {
        return null;
    }

    @Override
    public int size() {
        return sizeOf(root);
    }

    @Override
    public Set<Entry<String, V>> entrySet() {
        return new AbstractSet<>() {
            @Override
            public Iterator<Entry<String, V>> iterator() {
                return new Cursor<>(root);
            }

            @Override
            public int size() {
                return sizeOf(root);
            }
        };
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof PersistentSortedMap<?> that
                ? size() == that.size() && changedKeys(that).isEmpty()
                : super.equals(other);
    }

    @Override
    public int hashCode() {
        return entrySet().hashCode();
    }

    /** Returns the length of the longest path in the tree. */
    int height() {
        return heightOf(root);
    }

    private static int sizeOf(@Nullable Tree<?> tree) {
        return tree == null ? 0 : tree.size;
    }

    private static int heightOf(@Nullable Tree<?> tree) {
        return tree == null ? 0 : tree.height;
    }
}
