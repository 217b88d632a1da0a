// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/**
 * Property tests for {@link NftElementIndex}. Prefixes are generated from only 16 addresses, so
 * that every kind of overlap occurs.
 */
class NftElementIndexProperties {
  @Property
  void mergedElementsAreDisjointAndMatchSamePackets(
      @ForAll("planned") Set<NftFilterElement> first,
      @ForAll("planned") Set<NftFilterElement> second,
      @ForAll boolean isLarge) {
    var index = new NftElementIndex();
    // Adjacent pairs are joined only in a large index.
    for (int i = 0; isLarge && i < 256; i++) {
      var other = NftSetElementCidrs.of(Cidr.parse("10.1.%d.0/24".formatted(i)));
      index.add(new NftFilterElement(PacketFilterPrefixSet.LAN, other));
    }
    var reported = new HashSet<NftFilterElement>();
    for (var added : List.of(first, second)) {
      index.merge(
          added.stream(),
          (element, isAdded) ->
              assertThat(isAdded ? reported.add(element) : reported.remove(element)).isTrue());
    }
    var planned = new HashSet<>(first);
    planned.addAll(second);
    var installed = index.elements().filter(each -> each.set().hasPairs()).toList();
    assertThat(installed).containsExactlyInAnyOrderElementsOf(reported);
    assertThat(planned).allMatch(index::covers);
    for (int i = 0; i < installed.size(); i++) {
      for (int j = i + 1; j < installed.size(); j++) {
        assertThat(installed.get(i).tuple().overlaps(installed.get(j).tuple())).isFalse();
      }
    }
    for (int source = 0; source < 16; source++) {
      for (int destination = 0; destination < 16; destination++) {
        var packet = NftSetElementCidrs.of(address(source).asCidr(), address(destination).asCidr());
        assertThat(matches(installed, packet)).isEqualTo(matches(planned, packet));
      }
    }
  }

  @Property
  void elementsCanBeReadBack(@ForAll("planned") Set<NftFilterElement> planned) {
    for (var pair : planned) {
      var single =
          new NftFilterElement(
              PacketFilterPrefixSet.LAN, NftSetElementCidrs.of(pair.tuple().sides().getFirst()));
      for (var element : List.of(pair, single)) {
        assertThat(NftFilterElement.decode(element.set(), false, element.encode()))
            .isEqualTo(element);
      }
    }
  }

  @Property
  void deletionUncoversExactlyThePlannedElementsThatItOverlaps(
      @ForAll("planned") Set<NftFilterElement> planned) {
    var index = new NftElementIndex();
    index.merge(planned.stream(), (_, _) -> {});
    for (var lost : index.elements().toList()) {
      index.remove(lost);
      assertThat(planned)
          .allMatch(each -> index.covers(each) != each.tuple().overlaps(lost.tuple()));
      index.add(lost);
    }
  }

  @Provide
  Arbitrary<Set<NftFilterElement>> planned() {
    var prefix =
        Combinators.combine(
                Arbitraries.integers().between(0, 15), Arbitraries.integers().between(28, 32))
            .as((number, length) -> Cidr.of(address(number), length));
    return Combinators.combine(prefix, prefix)
        .as((source, destination) ->
            new NftFilterElement(
                PacketFilterPrefixSet.ALLOWED_PAIRS, NftSetElementCidrs.of(source, destination)))
        .set()
        .ofMaxSize(12);
  }

  private static boolean matches(Iterable<NftFilterElement> elements, NftSetElementCidrs box) {
    var list = new ArrayList<NftFilterElement>();
    elements.forEach(list::add);
    return list.stream().anyMatch(each -> each.tuple().contains(box));
  }

  private static IpAddress address(int number) {
    return Cidr.parse("10.0.0.0/28").address(number);
  }
}
