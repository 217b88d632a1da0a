// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/** Creates unmodifiable sorted copies, as {@link java.util.List#copyOf} does for lists. */
public final class Immutable {
    private Immutable() {}

    /** Returns a copy with the same order. */
    public static <T> SortedSet<T> sortedSet(SortedSet<T> values) {
        return Collections.unmodifiableSortedSet(new TreeSet<>(values));
    }

    /** Returns a copy with the same order. */
    public static <K, V> SortedMap<K, V> sortedMap(SortedMap<K, V> entries) {
        return Collections.unmodifiableSortedMap(new TreeMap<>(entries));
    }

    /** Returns a copy that also has a copy of each value. */
    public static <K, V> SortedMap<K, V> sortedMap(
            SortedMap<K, V> entries, UnaryOperator<V> copyValue) {
        var copy = new TreeMap<K, V>();
        entries.forEach((key, value) -> copy.put(key, copyValue.apply(value)));
        return Collections.unmodifiableSortedMap(copy);
    }
}
