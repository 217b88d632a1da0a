// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import java.util.Iterator;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Compares two sorted maps in a single pass, without key lookups. */
final class SortedMapDiff {
    private SortedMapDiff() {}

    /** Returns the keys whose values differ or that are present in only one map. */
    @SuppressWarnings("ReferenceEquality") // identical maps need no comparison
    static <K extends Comparable<K>, V> SortedSet<K> differing(
            SortedMap<K, V> before, SortedMap<K, V> after) {
        var differing = new TreeSet<K>();
        if (before == after) {
            return differing;
        }
        var beforeEntries = before.entrySet().iterator();
        var afterEntries = after.entrySet().iterator();
        var old = next(beforeEntries);
        var now = next(afterEntries);
        while (old != null && now != null) {
            int order = old.getKey().compareTo(now.getKey());
            if (order < 0 || (order == 0 && !old.getValue().equals(now.getValue()))) {
                differing.add(old.getKey());
            } else if (order > 0) {
                differing.add(now.getKey());
            }
            old = order <= 0 ? next(beforeEntries) : old;
            now = order >= 0 ? next(afterEntries) : now;
        }
        for (; old != null; old = next(beforeEntries)) {
            differing.add(old.getKey());
        }
        for (; now != null; now = next(afterEntries)) {
            differing.add(now.getKey());
        }
        return differing;
    }

    private static <K, V> Map.@Nullable Entry<K, V> next(Iterator<Map.Entry<K, V>> entries) {
        return entries.hasNext() ? entries.next() : null;
    }
}
