// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Maps planned filter elements, which may overlap, to nftables interval sets, which do not allow overlapping elements.
 * @param installed the non-overlapping elements that are installed, which match the same packets as the planned elements
 * @param covered the planned elements that overlap other elements and are not installed as they are; they are recorded in a separate set so that the plan can be read back
 */
record IntervalCover(SortedSet<Element> standing, SortedSet<Element> covered) {
    private static final Comparator<Element> WIDEST_FIRST =
            Comparator.comparingInt((Element each) -> each.box().length())
                    .thenComparing(Comparator.naturalOrder());

    static IntervalCover of(Collection<Element> planned) {
        var standing = new ElementIndex();
        var covered = new TreeSet<Element>();
        planned.stream()
                .sorted(WIDEST_FIRST)
                .forEach(each -> {
                    var pieces = standing.uncovered(each);
                    pieces.forEach(piece -> standing.add(new Element(each.set(), piece)));
                    if (!pieces.equals(List.of(each.box()))) {
                        covered.add(each);
                    }
                });
        return new IntervalCover(standing.elements(), covered);
    }

    /**
     * Reconstructs the planned elements from the kernel state. If part of a covered element was removed, that element is omitted and its remaining parts are returned as separate elements.
     */
    SortedSet<Element> planned() {
        var index = new ElementIndex();
        standing.forEach(index::add);
        var whole = covered.stream().filter(each -> index.uncovered(each).isEmpty()).toList();
        var planned = new TreeSet<>(whole);
        standing.stream().filter(each -> !isPart(each, whole)).forEach(planned::add);
        return planned;
    }

    private static boolean isPart(Element element, List<Element> whole) {
        return whole.stream()
                .anyMatch(other ->
                        other.set() == element.set() && other.box().contains(element.box()));
    }
}
