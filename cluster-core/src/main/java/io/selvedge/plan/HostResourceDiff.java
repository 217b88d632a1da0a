// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The minimal set of changes that brings the host's resources in line with the plan. Applying it to
 * the observed state gives the desired state, and it is empty if the two are equal.
 *
 * @param remove the sorted keys of the resources that exist but are not planned
 * @param add the resources that are planned but do not exist, sorted by key
 */
public record HostResourceDiff<R extends HostResource>(
        SortedSet<String> remove, List<PlannedResource<R>> add) {
    public HostResourceDiff {
        remove = Collections.unmodifiableSortedSet(new TreeSet<>(remove));
        add = List.copyOf(add);
    }

    /** Compares the keys of the observed resources with the desired resources. */
    public static <R extends HostResource> HostResourceDiff<R> between(
            SortedSet<String> observed, SortedMap<String, PlannedResource<R>> desired) {
        var remove = new TreeSet<String>();
        var add = new ArrayList<PlannedResource<R>>();
        // Both are sorted by key, so one pass finds the difference.
        var keys = observed.iterator();
        var key = keys.hasNext() ? keys.next() : null;
        for (var planned : desired.entrySet()) {
            while (key != null && key.compareTo(planned.getKey()) < 0) {
                remove.add(key);
                key = keys.hasNext() ? keys.next() : null;
            }
            if (planned.getKey().equals(key)) {
                key = keys.hasNext() ? keys.next() : null;
            } else {
                add.add(planned.getValue());
            }
        }
        if (key != null) {
            remove.add(key);
            keys.forEachRemaining(remove::add);
        }
        return new HostResourceDiff<>(remove, add);
    }

    public boolean isEmpty() {
        return remove.isEmpty() && add.isEmpty();
    }

    public int size() {
        return remove.size() + add.size();
    }
}
