// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.Cidr;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * An index of filter set elements that finds overlapping elements without scanning all of them. Not
 * thread-safe.
 */
final class NftElementIndex {
    private final SortedSet<NftFilterElement> elements = new TreeSet<>();
    private final Map<String, TreeMap<Cidr, TreeMap<Cidr, CidrTuple>>> bySource = new TreeMap<>();
    private final SortedSet<Integer> lengths = new TreeSet<>();

    void add(NftFilterElement element) {
        var source = element.tuple().sides().getFirst();
        elements.add(element);
        element.tuple().sides().forEach(side -> lengths.add(side.length()));
        bySource.computeIfAbsent(name(element), _ -> new TreeMap<>())
                .computeIfAbsent(source, _ -> new TreeMap<>())
                .put(element.tuple().sides().getLast(), element.tuple());
    }

    SortedSet<NftFilterElement> elements() {
        return elements;
    }

    /** Returns the parts of an element that no indexed element covers. */
    List<CidrTuple> uncovered(NftFilterElement element) {
        var remaining = new ArrayList<>(List.of(element.tuple()));
        overlapping(
                element,
                other -> {
                    var next =
                            remaining.stream()
                                    .flatMap(tuple -> tuple.without(other).stream())
                                    .toList();
                    remaining.clear();
                    remaining.addAll(next);
                });
        return remaining;
    }

    private void overlapping(NftFilterElement element, Consumer<CidrTuple> each) {
        var sides = element.tuple().sides();
        overlapping(
                bySource.getOrDefault(name(element), new TreeMap<>()),
                sides.getFirst(),
                byTarget -> overlapping(byTarget, sides.getLast(), each));
    }

    private <T> void overlapping(SortedMap<Cidr, T> all, Cidr prefix, Consumer<T> each) {
        for (int length : lengths.headSet(prefix.length())) {
            var wider = all.get(CidrTuple.widened(prefix, length));
            if (wider != null) {
                each.accept(wider);
            }
        }
        for (var entry : all.tailMap(prefix).entrySet()) {
            if (!prefix.contains(entry.getKey())) {
                return;
            }
            each.accept(entry.getValue());
        }
    }

    private static String name(NftFilterElement element) {
        return element.set().nftName(element.isV6());
    }
}
