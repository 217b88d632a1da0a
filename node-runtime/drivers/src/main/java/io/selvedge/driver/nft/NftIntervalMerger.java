// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Maps planned filter elements, which may overlap, to nftables interval sets, which do not allow
 * overlapping elements.
 *
 * @param installed the non-overlapping elements that are installed, which match the same packets as
 *     the planned elements
 * @param covered the planned elements that overlap other elements and are not installed as they
 *     are; they are recorded in a separate set so that the plan can be read back
 */
record NftIntervalMerger(
        SortedSet<NftFilterElement> installed, SortedSet<NftFilterElement> covered) {
    private static final Comparator<NftFilterElement> WIDEST_FIRST =
            Comparator.comparingInt((NftFilterElement each) -> each.tuple().length())
                    .thenComparing(Comparator.naturalOrder());

    static NftIntervalMerger of(Collection<NftFilterElement> planned) {
        var installed = new NftElementIndex();
        var covered = new TreeSet<NftFilterElement>();
        planned.stream()
                .sorted(WIDEST_FIRST)
                .forEach(each -> {
                    var pieces = installed.uncovered(each);
                    pieces.forEach(piece -> installed.add(new NftFilterElement(each.set(), piece)));
                    if (!pieces.equals(List.of(each.tuple()))) {
                        covered.add(each);
                    }
                });
        return new NftIntervalMerger(installed.elements(), covered);
    }

    /**
     * Reconstructs the planned filter elements, which may overlap, from the non-overlapping
     * elements in the kernel. If another program has deleted one piece of a planned element, that
     * element is omitted, so that reconciliation adds it again. Its remaining pieces are returned
     * as separate elements.
     */
    SortedSet<NftFilterElement> planned() {
        var index = new NftElementIndex();
        installed.forEach(index::add);
        var intact = covered.stream().filter(each -> index.uncovered(each).isEmpty()).toList();
        var planned = new TreeSet<>(intact);
        installed.stream().filter(each -> !isPart(each, intact)).forEach(planned::add);
        return planned;
    }

    private static boolean isPart(NftFilterElement element, List<NftFilterElement> intact) {
        return intact.stream()
                .anyMatch(other ->
                        other.set() == element.set() && other.tuple().contains(element.tuple()));
    }
}
