// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/**
 * Property tests for {@link NftIntervalMerger}. Prefixes are generated from only 16 addresses, so
 * that every kind of overlap occurs.
 */
class NftIntervalMergerProperties {
    @Property
    void installedElementsAreDisjointAndMatchSamePackets(
            @ForAll("planned") Set<NftFilterElement> planned) {
        var cover = NftIntervalMerger.of(planned);
        var installed = List.copyOf(cover.installed());
        for (int i = 0; i < installed.size(); i++) {
            for (int j = i + 1; j < installed.size(); j++) {
                assertThat(installed.get(i).tuple().overlaps(installed.get(j).tuple())).isFalse();
            }
        }
        for (int source = 0; source < 16; source++) {
            for (int destination = 0; destination < 16; destination++) {
                var packet = CidrTuple.of(address(source).asCidr(), address(destination).asCidr());
                assertThat(matches(installed, packet)).isEqualTo(matches(planned, packet));
            }
        }
    }

    @Property
    void plannedElementsCanBeReadBack(@ForAll("planned") Set<NftFilterElement> planned) {
        assertThat(NftIntervalMerger.of(planned).planned()).isEqualTo(new TreeSet<>(planned));
    }

    /**
     * After another program deletes one set element, all remaining parts of a covered element must
     * still be observed.
     */
    @Property
    void remainingElementsAreObservedAfterDeletion(
            @ForAll("planned") Set<NftFilterElement> planned) {
        var cover = NftIntervalMerger.of(planned);
        for (var lost : cover.installed()) {
            var remaining = new TreeSet<>(cover.installed());
            remaining.remove(lost);
            var observed = new NftIntervalMerger(remaining, cover.covered()).planned();
            assertThat(observed).doesNotContain(lost);
            assertThat(NftIntervalMerger.of(observed).installed()).isNotNull();
            for (var element : remaining) {
                assertThat(matches(observed, element.tuple())).isTrue();
            }
        }
    }

    @Provide
    Arbitrary<Set<NftFilterElement>> planned() {
        var prefix =
                Combinators.combine(
                                Arbitraries.integers().between(0, 15),
                                Arbitraries.integers().between(28, 32))
                        .as((number, length) ->
                                CidrTuple.widened(address(number).asCidr(), length));
        return Combinators.combine(prefix, prefix)
                .as((source, destination) ->
                        new NftFilterElement(FilterSet.PAIRS, CidrTuple.of(source, destination)))
                .set()
                .ofMaxSize(12);
    }

    private static boolean matches(Iterable<NftFilterElement> elements, CidrTuple box) {
        var list = new ArrayList<NftFilterElement>();
        elements.forEach(list::add);
        return list.stream().anyMatch(each -> each.tuple().contains(box));
    }

    private static IpAddress address(int number) {
        return Cidr.parse("10.0.0.0/28").address(number);
    }
}
